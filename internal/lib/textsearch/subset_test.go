package textsearch_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/textsearch"
)

// TestSearchAmongFewIsAFilteredSearch: however few the documents are, hits and scores are those of a filter.
func TestSearchAmongFewIsAFilteredSearch(t *testing.T) {
	t.Parallel()
	r := rand.New(rand.NewPCG(1, 2))
	vocabulary := strings.Fields("boat boats harbour harbor invoice bill deliver delivery green refund order")
	text := func() string {
		words := []string{fmt.Sprint("n", r.IntN(200))}
		for range 1 + r.IntN(6) {
			words = append(words, vocabulary[r.IntN(len(vocabulary))])
		}
		return strings.Join(words, " ")
	}
	var x textsearch.Index
	for range 600 {
		x.Put(textsearch.Document{ID: fmt.Sprint(r.IntN(500)), Text: text()})
		x.Remove(fmt.Sprint(r.IntN(2000)))
	}
	found := 0
	for range 300 {
		var among []string
		for range r.IntN(60) {
			among = append(among, fmt.Sprint(r.IntN(500)))
		}
		query := text()
		got := x.SearchAmong(query, textsearch.Vector{}, 8, among)
		want := x.Search(query, 8, func(id string) bool { return slices.Contains(among, id) })
		if found += len(got); !reflect.DeepEqual(got, want) {
			t.Fatalf("%q among %v:\ngot  %v\nwant %v", query, among, got, want)
		}
	}
	if found == 0 {
		t.Error("no search found anything")
	}
}
