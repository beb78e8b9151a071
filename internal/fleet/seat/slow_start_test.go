package seat_test

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestSlowNodeStartsFewAtOnce proves that a node whose seats share one processor as they come up, and
// need some seconds of it each, starts no more than it can: all of them come up at the first try (P2).
func TestSlowNodeStartsFewAtOnce(t *testing.T) {
	for _, each := range []time.Duration{3 * time.Second, 10 * time.Second} {
		t.Run(each.String(), func(t *testing.T) { slowNode(t, each) })
	}
}

func slowNode(t *testing.T, each time.Duration) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		var starting, most atomic.Int64
		hook := &hooks{}
		hook.on("up tools", func(ctx context.Context, _ string) error {
			now := starting.Add(1)
			defer starting.Add(-1)
			most.Store(max(now, most.Load()))
			const slice = 100 * time.Millisecond
			for left := each; left > 0; left -= slice / time.Duration(starting.Load()) {
				select {
				case <-time.After(slice):
				case <-ctx.Done():
					return ctx.Err()
				}
			}
			return nil
		})
		all := handles(40)
		f.Seats(all...)
		a := f.Start(seattest.Config{ID: "a", Parts: hook.parts("tools"), Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: true}})
		if took, need := holds(f, []*seattest.Node{a}, len(all)), each*time.Duration(len(all)); took > 2*need {
			t.Errorf("the seats were held after %v, and need %v", took, need)
		}
		f.Until(func() bool { return starting.Load() == 0 })
		if n := claimsOf(f, all); n != len(all) || most.Load() > 8 {
			t.Errorf("%d seats were claimed %d times, and up to %d came up at once", len(all), n, most.Load())
		}
	})
}
