package handoff_test

import (
	"context"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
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

// requests is a log with one lease. It keeps the newest request for a handoff.
type requests struct {
	handoff.Steps
	lease  aggregates.Lease
	newest sagas.RequestHandoff
}

func (r *requests) Handoff(_ context.Context, _ string, command func(sagas.Handoff, aggregates.Lease) sagas.HandoffCommand) (sagas.Handoff, error) {
	r.newest, _ = command(sagas.Handoff{}, r.lease).(sagas.RequestHandoff)
	return sagas.Handoff{}, events.ErrUnavailable
}

func TestSeatIsReservedForLessThanItsTTL(t *testing.T) {
	for ttl, want := range map[time.Duration]time.Duration{0: 10 * time.Second, 6 * time.Second: 4 * time.Second} {
		log := &requests{lease: aggregates.Lease{TTL: ttl}}
		_, _ = handoff.New(handoff.Deps{TTL: time.Minute, Steps: log}).Request(t.Context(), "dev", 1, target, events.HandoffMove, "ops", time.Minute)
		if got := log.newest.Patience.Claim.Duration(); got != want {
			t.Errorf("with a TTL of %v the seat is reserved for %v, want %v", ttl, got, want)
		}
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
