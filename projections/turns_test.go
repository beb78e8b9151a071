package projections_test

import (
	"slices"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/projections"
)

// A turn on several messages is listed once, in each of their chains. A replaced record leaves every index.
func TestTurns(t *testing.T) {
	record := func(seq uint64, handle, id string, detail *events.TurnDetail, others ...string) events.Recorded {
		e := done(handle, id, "k")
		e.EventIDs, e.Detail = append(others, id), detail
		return at(events.StreamWork, seq, e)
	}
	batch := &events.TurnDetail{Chains: []string{"x", "y"}, Conversation: "c"}
	v := given(t, record(1, "dev", "again", batch), record(2, "dev", "a", batch, "b"), record(3, "dev", "b", batch, "a"),
		record(4, "dev-2", "a", &events.TurnDetail{Chains: []string{"x"}, Conversation: "c"}), record(5, "dev", "again", nil))
	for filter, want := range map[projections.TurnFilter][]uint64{
		{}: {5, 4, 3}, {Handle: "dev"}: {5, 3}, {Handle: "dev", Conversation: "c"}: {3}, {Chain: "x"}: {4, 3}, {Chain: "y"}: {3},
	} {
		var got []uint64
		for before, more := uint64(0), true; more; {
			page := must(v.Turns(filter, before, 1))
			before, more = page.Items[0].Position, page.More
			got = append(got, before)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%+v: got %v, want %v", filter, got, want)
		}
	}
}
