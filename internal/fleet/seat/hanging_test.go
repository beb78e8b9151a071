package seat_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestHangingSeatHoldsUpNoPass proves that while one seat hangs as it comes up, passes go on: a seat that
// the company gets meanwhile is served within two sweep intervals, and the one that hung is given back (P5).
func TestHangingSeatHoldsUpNoPass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		hook, hangs := &hooks{}, make(chan struct{})
		hook.on("up tools", func(ctx context.Context, handle string) error {
			if handle != "s00" {
				return nil
			}
			close(hangs)
			<-ctx.Done()
			return ctx.Err()
		})
		f.Seats("s00")
		a := f.Start(seattest.Config{ID: "a", Parts: hook.parts("tools")})
		<-hangs
		f.Seats("s00", "s01")
		if took := f.Until(func() bool { return admitted(a, "s01") }); took > 10*time.Second {
			t.Errorf("the new seat is served after %v", took)
		}
		hook.on("up tools", nil)
		f.Until(func() bool { return admitted(a, "s00") })
		if got := f.Tenures("s00"); len(got) != 2 {
			t.Errorf("the seat that hung has %d tenures, want 2", len(got))
		}
	})
}

// TestHangingSeatsBesideOthers proves that seats which hang hold up no others as long as some come up: a node that starts
// none in time is slow, and claims no more for a while.
func TestHangingSeatsBesideOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		hook, all := &hooks{}, handles(64)
		hung := func(handle string) bool { return slices.Index(all, handle)%8 == 7 }
		hook.on("up tools", func(ctx context.Context, handle string) error {
			if hung(handle) {
				<-ctx.Done()
			}
			return ctx.Err()
		})
		f.Seats(all...)
		a := f.Start(seattest.Config{ID: "a", Parts: hook.parts("tools"), Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: true}})
		took := f.Until(func() bool {
			return !slices.ContainsFunc(all, func(handle string) bool { return !hung(handle) && !admitted(a, handle) })
		})
		t.Log(took)
		if took > time.Minute {
			t.Errorf("the last of 56 seats was served after %v, because 8 others hang", took)
		}
	})
}
