package placement_test

import (
	"fmt"

	"github.com/seat-tenure/tenure/aggregates/placement"
)

// Two nodes share three seats, of which one needs a GPU. This is what node-1 does
// in its first pass: it tries to claim one of the two that it may run.
func Example() {
	view := placement.View{
		Self: "node-1",
		Seats: []placement.Seat{
			{Handle: "writer"}, {Handle: "support"},
			{Handle: "painter", Labels: map[string]string{"gpu": "yes"}},
		},
		CompanyKnown: true,
		Nodes:        []placement.Node{{ID: "node-1", Seats: true}, {ID: "node-2", Seats: true, Labels: map[string]string{"gpu": "yes"}}},
		RosterKnown:  true,
		Limits:       placement.Limits{Claim: 4, Release: 2},
	}
	plan := placement.Sweep(view)
	fmt.Println("room for", plan.Capacity, "of", plan.Claim)
	fmt.Println(placement.Explain(view, "painter").Why)
	// Output:
	// room for 1 of [writer support]
	// no node holds it; nodes with room for it: node-2 (share 1), and one claims it at its next pass
}
