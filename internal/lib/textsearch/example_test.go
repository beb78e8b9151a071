package textsearch_test

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// The search knows the forms of a word, and has no answer to an unrelated question.
func Example() {
	var index textsearch.Index
	index.Put(textsearch.Document{ID: "1", Text: "The customer wants invoices as PDF."})
	index.Put(textsearch.Document{ID: "2", Text: "The press is out of paper on Mondays."})

	for _, hit := range index.Search("Which customers got an invoice?", 5, nil) {
		fmt.Println(hit.ID, hit.Why)
	}
	fmt.Println(len(index.Search("Who won the match?", 5, nil)))
	// Output:
	// 1 [customers invoice]
	// 0
}
