package seat_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// writeOnly is an event log whose streams have leaders, while its meta group may have none.
type writeOnly struct {
	broker.Store
	now *atomic.Bool
}

func (s writeOnly) Stream(st events.Stream) broker.Stream {
	return writeOnlyStream{s.Store.Stream(st), s.now}
}

type writeOnlyStream struct {
	broker.Stream
	now *atomic.Bool
}

func (s writeOnlyStream) Get(ctx context.Context, seq uint64) (events.Message, error) {
	if s.now.Load() {
		return events.Message{}, events.ErrUnavailable
	}
	return s.Stream.Get(ctx, seq)
}

func (s writeOnlyStream) Last(ctx context.Context, filter string) (events.Message, error) {
	if s.now.Load() {
		return events.Message{}, events.ErrUnavailable
	}
	return s.Stream.Last(ctx, filter)
}

func TestAPulseWhoseAnswerIsLostGoesOnWithoutARead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var electing atomic.Bool
		f, _, _, c := pulsing(t, func(cfg *seattest.Config) {
			if cfg.ID == "c" {
				cfg.Store = func(s broker.Store) broker.Store { return writeOnly{s, &electing} }
			}
		})
		electing.Store(true)
		c.Conn.Faults.DropAnswer(events.StreamFleet, f.Subjects.Renewal(events.PulseLease("c")), 1)
		f.Advance(3 * time.Second)
		electing.Store(false)

		f.Advance(10 * time.Second)
		noSeatMoved(t, f)
	})
}
