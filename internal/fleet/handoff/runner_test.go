package handoff_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/handoff"
	"github.com/seat-tenure/tenure/sagas"
)

// TestTimerOfAForgottenHandoff proves that a pause which is over when its handoff is
// over too, and forgotten, runs nothing: there is nothing to run it on.
func TestTimerOfAForgottenHandoff(t *testing.T) {
	r := handoff.New(handoff.Deps{})
	r.Live()
	if due := r.FireLate("dev"); due != 0 {
		t.Errorf("%d handoffs are to be run", due)
	}
}

// A drain would take the seat for idle, and release it in the middle of its handoff.
func TestHandoffIsOpenWhileItsRequestIsBeingRead(t *testing.T) {
	r := handoff.New(handoff.Deps{})
	requested := events.HandoffRequested{}
	requested.Handle, requested.Number, requested.To = "dev", 1, target
	r.SeedWhileReading(sagas.EvolveHandoff(sagas.Handoff{}, 7, requested))
	if _, open := r.Open("dev"); !open {
		t.Error("the handoff is not open")
	}
}
