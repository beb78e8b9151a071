package seat_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

func TestLaggingViewIsLoggedAfterAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		var behind atomic.Bool
		a := holding(t, f, seattest.Config{ID: "a", Behind: behind.Load})
		for i, step := range []struct {
			behind bool
			lasts  time.Duration
			logged int
		}{{true, 50 * time.Second, 0}, {false, 10 * time.Second, 0}, {true, 50 * time.Second, 0}, {true, time.Minute, 1}, {true, 5 * time.Minute, 2}} {
			behind.Store(step.behind)
			f.Advance(step.lasts)
			if got := a.Log.Count("apply_lag", "stream=FLEET"); got != step.logged {
				t.Fatalf("after step %d, apply_lag was logged %d times, want %d", i, got, step.logged)
			}
		}
	})
}
