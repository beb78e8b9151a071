package memory_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// TestW3SeatIsIntroducedOnce: a seat is told its place in the company until a turn with it is done, on
// whichever node, and again when it has changed.
func TestW3SeatIsIntroducedOnce(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		place, revision := knowledge.Job{Company: "Acme", Title: "Developer"}, uint64(1)
		on := func(node string) *desk {
			d := deskOf(t, f, node)
			d.Place = func(string) (knowledge.Job, bool) { return place, true }
			d.Revision = func() uint64 { return revision }
			return d.up()
		}
		works := func(d *desk, work string, outcome events.TurnOutcome) (told bool) {
			t := turn.Turn{Request: runner.Request{Seat: "dev", Epoch: d.tenure.Epoch, WorkKey: work}, Run: work, Began: time.Now()}
			d.Open(&t)
			told = strings.Contains(string(t.Memory()), `"title":"Developer"`)
			if err := d.Record(d.t.Context(), d.tenure, t, events.TurnCompleted{Handle: "dev", WorkKey: work, Outcome: outcome}); err != nil {
				d.t.Fatal(err)
			}
			f.Advance(time.Second)
			return told
		}
		a := on("a")
		if !works(a, "w1", events.OutcomeFailed) || !works(a, "w2", events.OutcomeDone) {
			t.Error("the seat was not told its place before a turn was done")
		}
		if works(a, "w3", events.OutcomeDone) {
			t.Error("VIOLATION: the seat was told twice")
		}
		a.down(component.Voluntary)
		b := on("b")
		if works(b, "w4", events.OutcomeDone) {
			t.Error("the next node tells it again")
		}
		if revision++; works(b, "w4b", events.OutcomeDone) {
			t.Error("the seat is told again after a revision that left its place as it was")
		}
		place.Colleagues = []knowledge.Colleague{{Handle: "ops"}}
		revision++
		if !works(b, "w5", events.OutcomeDone) {
			t.Error("the seat is not told that its place has changed")
		}
	})
}
