package seat_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestFirstClaimsFollowCatchUp: a node that starts behind the log claims as soon as it has caught up, even if its
// early pass is spent, and then keeps to the interval (P5, P10).
func TestFirstClaimsFollowCatchUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats(handles(12)...)
		var behind atomic.Bool
		behind.Store(true)
		a := f.Start(seattest.Config{ID: "a", Behind: behind.Load})
		heldAfter := func(d time.Duration, want int) {
			t.Helper()
			f.Advance(d)
			if got := len(a.Host.Held()); got != want {
				t.Fatalf("holds %d seats, want %d", got, want)
			}
		}
		heldAfter(time.Second/2, 0)
		a.Host.Wake()
		heldAfter(time.Second/2, 0)
		behind.Store(false)
		heldAfter(time.Second/2, 4)
		heldAfter(4*time.Second, 4)
		heldAfter(time.Second, 8)
	})
}
