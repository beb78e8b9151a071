package handoff_test

import (
	"context"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/handoff"
	"github.com/seat-tenure/tenure/sagas"
)

// busy is a world whose seat dev has a turn in flight, and whose log decides the steps.
type busy struct {
	*world
	turn time.Duration // how long its turn goes on
	now  sagas.Handoff
	seat aggregates.Lease
}

func (b *busy) Quiesce(context.Context, string, string) error {
	<-time.After(b.turn)
	return nil
}

func (b *busy) Lapsed(context.Context, events.Incarnation) bool { return false }

func (b *busy) Flush(context.Context, string, uint64, events.Reason) bool { return false }

func (b *busy) GiveUp(context.Context, string, uint64, events.Reason) {}

func (b *busy) write(e events.Event) {
	b.now = sagas.EvolveHandoff(b.now, b.seq+1, e)
	b.read(e)
}

func (b *busy) Handoff(_ context.Context, _ string, command func(sagas.Handoff, aggregates.Lease) sagas.HandoffCommand) (sagas.Handoff, error) {
	decided, err := sagas.DecideHandoff(b.now, command(b.now, b.seat))
	for _, e := range decided {
		b.write(e)
	}
	return b.now, err
}

// TestQuiescedInTheLastMoment: the turn in flight ends just before the handoff's deadline. The seat is quiesced then,
// and the deadline of the step before does not end the handoff.
func TestQuiescedInTheLastMoment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		body := handoffOf("dev")
		b := &busy{
			world: &world{}, turn: body.Patience.Quiesce.Duration() - time.Second,
			seat: aggregates.Lease{Epoch: 1, Owner: source, Status: aggregates.LeaseHeld},
		}
		warmed := time.Now().Add(-2 * time.Second) // this node reads it late
		b.runner = handoff.New(handoff.Deps{
			Self: source, TTL: time.Minute, Host: b, Steps: b, Gates: b, Log: slog.New(slog.DiscardHandler),
			Unseen: func(seq uint64) (time.Duration, bool) { return time.Since(warmed), seq <= 2 },
		})
		b.runner.Live()
		ctx, stop := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { b.runner.Run(ctx) })
		b.write(events.HandoffRequested{HandoffBody: body})
		b.write(events.HandoffWarmed{HandoffBody: body})
		<-time.After(b.turn + 10*time.Second)
		stop()
		running.Wait()
		if step := b.now.Step(); step != events.StepQuiesced {
			t.Errorf("the handoff is %s, want quiesced", step)
		}
	})
}
