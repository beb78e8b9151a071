package learning_test

import (
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/memory/learning"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// A seat did the same work three times, with many tools each time. So it is time to
// write a skill for it.
func Example() {
	var seat knowledge.Seat
	now := time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)
	for i := range 3 {
		seat.Apply(events.Recorded{Stream: events.StreamMemories, Seq: uint64(i + 1), Meta: events.Meta{Time: now}, Event: events.EpisodeRecorded{
			RowBody: events.RowBody{Handle: "writer", Key: events.RowKey(fmt.Sprint(i))},
			Asked:   "publish the weekly release notes", Outcome: events.OutcomeDone, Began: now, Ended: now,
			Tools: []string{"browse", "build", "fetch", "send", "test"},
		}})
	}
	for _, turns := range learning.Recurring(&seat, now) {
		fmt.Println(len(turns), "turns like", turns[0].Turn().Asked)
	}
	// Output: 3 turns like publish the weekly release notes
}
