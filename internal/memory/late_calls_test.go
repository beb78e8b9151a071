package memory_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/turn"
)

// begins records the beginning of a call with that Wait, and returns its turn and the result that it will have.
func (d *desk) begins(wait events.Millis) (*turn.Turn, events.CallReturned) {
	d.t.Helper()
	t := d.attempt("r1")
	call := events.OutsideCall{Run: t.Run, Number: 1, Tool: "shop__order", Same: "77", EventIDs: []string{"e-order"}, Began: time.Now(), Wait: wait, Thread: "ines"}
	if _, err := d.Calling(d.t.Context(), t, call, false); err != nil {
		d.t.Fatal(err)
	}
	return t, events.CallReturned{OutsideCall: call, Outcome: events.CallMade, Value: []byte(`7`), Ended: time.Now()}
}

func (d *desk) awaitsCall() bool {
	return len(d.Unreturned(d.t.Context(), d.tenure, "", []string{"e-order"})) > 0
}

func TestSuccessorLearnsOfALateResult(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		turn, result := a.begins(45_000)
		if a.awaitsCall() {
			t.Error("a tenure waits for its own call")
		}
		a.down(component.Fenced)
		b := deskOf(t, f, "b").up()
		if !b.awaitsCall() {
			t.Error("the successor does not wait")
		}
		a.Returned(t.Context(), a.tenure, turn, result)
		result.Outcome, result.Value = events.CallFailed, nil
		a.Returned(t.Context(), a.tenure, turn, result) // only a beginning is replaced
		if b.awaitsCall() || b.outcomes() != "made" {
			t.Errorf("after the result the successor knows %q", b.outcomes())
		}
	})
}

func TestOtherMailWaitsOnlyInTheCallsThread(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		deskOf(t, f, "a").up().begins(45_000)
		b := deskOf(t, f, "b").up()
		for thread, want := range map[string]bool{"ines": true, "otto": false, "": false} {
			if waits := len(b.Unreturned(t.Context(), b.tenure, thread, []string{"e-thanks"})) > 0; waits != want {
				t.Errorf("mail in the thread %q waits: %v", thread, waits)
			}
		}
	})
}

func TestCallWithoutAWaitHoldsNothingUp(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		deskOf(t, f, "a").up().begins(0)
		if deskOf(t, f, "b").up().awaitsCall() {
			t.Error("the successor waits")
		}
	})
}

func TestLateResultBringsNothingErasedBack(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		turn, result := a.begins(45_000)
		a.down(component.Fenced)
		if err := a.Rows.Erase(t.Context(), "dev", result.ID(), 1000); err != nil {
			t.Fatal(err)
		}
		a.Returned(t.Context(), a.tenure, turn, result)
		if known := deskOf(t, f, "b").up().outcomes(); known != "" {
			t.Errorf("the successor knows %q", known)
		}
	})
}

// An agent may make several calls at once.
func TestACallThatHasReturnedHidesNoEarlierOneOfItsThread(t *testing.T) {
	t.Parallel()
	play(t, func(t *testing.T, f *seattest.Fleet) {
		a := deskOf(t, f, "a").up()
		turn, second := a.begins(45_000)
		second.Number++
		if _, err := a.Calling(t.Context(), turn, second.OutsideCall, false); err != nil {
			t.Fatal(err)
		}
		a.Returned(t.Context(), a.tenure, turn, second)

		b := deskOf(t, f, "b").up()
		if calls := b.Unreturned(t.Context(), b.tenure, "ines", []string{"e-thanks"}); len(calls) != 1 || calls[0].Number != 1 {
			t.Errorf("unreturned are %+v", calls)
		}
	})
}
