package seat_test

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestRestartReclaimsInOnePass: a node need not leave its own former seats to others (P2).
func TestRestartReclaimsInOnePass(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, all := seattest.New(t, ttl), handles(530)
		f.Seats(all...)
		for _, want := range [][]int{{512, 18}, {530}} {
			pass := &perPass{}
			a := f.Start(seattest.Config{
				ID: "a", Observe: pass, Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: true},
				Local: "lock", DeadOwners: new([]events.Incarnation), // as in a fleet
			})
			holds(f, []*seattest.Node{a}, len(all))
			f.Advance(time.Second)
			a.Stop()
			f.Advance(time.Second)
			if !slices.Equal(pass.each, want) {
				t.Errorf("the passes claimed %v, want %v", pass.each, want)
			}
		}
	})
}

// A second pass would leave the last seats unserved until the next interval.
func TestALoneNodeClaimsALargeCompanyInOnePass(t *testing.T) {
	if testing.Short() {
		t.Skip("it starts more seats than a growing pass may claim")
	}

	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		all := handles(8200)
		f.Seats(all...)
		pass := &perPass{}
		a := f.Start(seattest.Config{ID: "a", Observe: pass, Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: true}, Local: "lock"})
		holds(f, []*seattest.Node{a}, len(all))
		f.Advance(time.Second)
		a.Stop()
		if !slices.Equal(pass.each, []int{len(all)}) {
			t.Errorf("the passes claimed %v, want all in one", pass.each)
		}
	})
}
