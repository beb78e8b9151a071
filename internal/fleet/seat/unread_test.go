package seat_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// TestUnreadCompanyLeaves proves that a node which cannot read the newest revision of the company gives up
// no seat by it, and hands its seats over when a person moves them or drains it (P10, R5, H4).
func TestUnreadCompanyLeaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev", "ops", "old")
		var unread atomic.Bool
		a := f.Start(seattest.Config{ID: "a", Converged: func() bool { return !unread.Load() }})
		holds(f, []*seattest.Node{a}, 3)
		unread.Store(true)
		f.Roster(events.RosterSeat{Handle: "dev"}, events.RosterSeat{Handle: "ops", Node: "b"})
		b := f.Start(seattest.Config{ID: "b"})
		f.Advance(time.Minute)
		if n := len(a.Host.Held()); n != 3 {
			t.Fatalf("it runs %d seats, want the 3 that it had", n)
		}
		if _, _, err := a.Host.Move(t.Context(), "dev", 0, "b", "ops@acme.example"); err != nil {
			t.Error(err)
		}
		holds(f, []*seattest.Node{a, b}, 2, 1)
		if err := a.Host.Drain(t.Context(), "ops@acme.example", nil); err != nil {
			t.Fatal(err)
		}
		holds(f, []*seattest.Node{a, b}, 0, 2)
		if count, _ := handoffs(f); count["handoff-completed"] != 2 {
			t.Errorf("want both seats of the company handed over, not left dark: %v", count)
		}
	})
}

// TestNoSeatForAnOlderCompany proves that a node which does not run the newest revision of the company, as one of
// an older build that cannot read it, gets no seat from others: earlier builds took them, and ran them by the
// revision before (P10). Seats that only it has room for stay where they are.
func TestNoSeatForAnOlderCompany(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev", "ops", "qa", "web")
		a := f.Start(seattest.Config{ID: "a"})
		holds(f, []*seattest.Node{a}, 4)
		f.Seats("dev", "ops", "qa", "web") // revision 2
		a.Host.Applied(t.Context(), 2)
		f.Advance(time.Minute)
		c := f.Start(seattest.Config{ID: "c"})
		c.Host.Applied(t.Context(), 1)
		f.Advance(time.Minute)
		synctest.Wait() // a pass may have just begun
		if n := len(a.Host.Held()); n != 4 {
			t.Errorf("a runs %d seats, want the 4 that c cannot take", n)
		}
		if a.Log.Count("seat_sweep", "released=0") != passes(a) {
			t.Errorf("a pass says that it released a seat which stayed here:\n%s", a.Log)
		}
		if _, _, err := a.Host.Move(t.Context(), "dev", 0, "c", "ops@acme.example"); !errcode.Is(err, errcode.NotEligible) {
			t.Errorf("move to c: %v", err)
		}
		a.Stop()
		if count, _ := handoffs(f); count["handoff-requested"] != 0 {
			t.Errorf("seats were handed to c: %v", count)
		}
	})
}

// TestSeatsMoveWhileMailboxesAreRegistered proves that nodes hand seats to each other while none of them has
// completed the newest revision, however long the registration of its mailboxes takes: they have all read it.
func TestSeatsMoveWhileMailboxesAreRegistered(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev", "ops", "qa", "web")
		a := f.Start(seattest.Config{ID: "a"})
		a.Host.Applied(t.Context(), 1)
		holds(f, []*seattest.Node{a}, 4)
		f.Seats("dev", "ops", "qa", "web") // revision 2
		f.Advance(time.Minute)
		c := f.Start(seattest.Config{ID: "c"})
		c.Host.Applied(t.Context(), 1)
		holds(f, []*seattest.Node{a, c}, 2, 2)
	})
}
