package knowledge_test

import (
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// A seat keeps a fact, and finds it again when a customer asks.
func Example() {
	var seat knowledge.Seat
	now := time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)
	note, _, err := seat.KeepNote("support", events.NoteKept{Text: "Refunds take three days."}, now)
	if err != nil {
		fmt.Println(err)
		return
	}
	seat.Apply(events.Recorded{Stream: events.StreamMemories, Seq: 1, Meta: events.Meta{Time: now}, Event: note.Event})

	hits, searched := seat.Recall(knowledge.Question{Text: "When do I get my refund?", Limit: 3, Now: now})
	for _, hit := range hits {
		fmt.Println(hit.Text(), hit.Why)
	}
	fmt.Println(searched, "searched")
	// Output:
	// Refunds take three days. [refund]
	// 1 searched
}
