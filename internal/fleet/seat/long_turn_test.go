package seat_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestCompanyChangeWaitsForTurns: a seat that leaves the company, or that its placement takes elsewhere,
// is given back when its turn in flight ends, however long that takes (H4).
func TestCompanyChangeWaitsForTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, turns := seattest.New(t, ttl), make(longTurns)
		f.Seats("dev", "ops")
		a := f.Start(seattest.Config{ID: "a", Gates: turns})
		holds(f, []*seattest.Node{a}, 2)
		f.Roster(events.RosterSeat{Handle: "dev", Node: "b"})
		f.Advance(time.Hour)
		for _, handle := range []string{"dev", "ops"} {
			if err := a.Host.Fence(handle, 1); err != nil {
				t.Errorf("the turn was cut off: %v", err)
			}
		}
		close(turns)
		f.Advance(time.Second)
		for handle, want := range map[string]events.Reason{"dev": events.ReasonMoved, "ops": events.ReasonRoleGone} {
			if got := f.Reasons(handle); !slices.Equal(got, []events.Reason{want}) {
				t.Errorf("%s was given back for %v, want %s", handle, got, want)
			}
		}
	})
}

// TestCompanyChangeIsUndoneDuringATurn: a revision removes a seat and moves another, and a later one undoes that
// before their turns have ended. Both seats stay where they are.
func TestCompanyChangeIsUndoneDuringATurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, turns := seattest.New(t, ttl), make(longTurns)
		f.Seats("dev", "ops")
		a := f.Start(seattest.Config{ID: "a", Gates: turns})
		holds(f, []*seattest.Node{a}, 2)
		f.Roster(events.RosterSeat{Handle: "dev", Node: "b"})
		f.Advance(time.Hour)
		f.Seats("dev", "ops")
		f.Advance(10 * time.Second)
		close(turns)
		f.Advance(time.Minute)
		for _, handle := range []string{"dev", "ops"} {
			if got := f.Reasons(handle); len(got) > 0 || a.Host.Fence(handle, 1) != nil {
				t.Errorf("%s was given back for %v", handle, got)
			}
		}
	})
}

// oneBusy are inboxes of which that seat's has a turn without end.
type oneBusy struct {
	longTurns
	handle string
}

func (b oneBusy) Busy(handle string) bool { return handle == b.handle }

func (b oneBusy) Quiesce(ctx context.Context, handle, hold string) error {
	if !b.Busy(handle) {
		return nil
	}
	return b.longTurns.Quiesce(ctx, handle, hold)
}

// TestIdleSeatMovesFirst: a node joins, and the other one has a seat with a long turn and an idle one. The idle seat
// moves, whichever it is (P4).
func TestIdleSeatMovesFirst(t *testing.T) {
	for _, busy := range []string{"dev", "ops"} {
		synctest.Test(t, func(t *testing.T) {
			f := seattest.New(t, ttl)
			f.Seats("dev", "ops")
			a := f.Start(seattest.Config{ID: "a", Gates: oneBusy{make(longTurns), busy}})
			holds(f, []*seattest.Node{a}, 2)
			b := f.Start(seattest.Config{ID: "b"})
			f.Advance(30 * time.Second)
			if got := b.Host.Held(); len(got) != 1 || got[0] == busy {
				t.Errorf("while %s was busy, %v moved", busy, got)
			}
		})
	}
}

// TestStopThatATurnOutlasts: a node is told to stop, and a turn does not end in time. The node still gives its
// presence back, so that its next process takes the seat at once.
func TestStopThatATurnOutlasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev")
		a := f.Start(seattest.Config{ID: "a", Gates: make(longTurns)})
		holds(f, []*seattest.Node{a}, 1)
		a.Stop()
		again := f.Start(seattest.Config{ID: "a"})
		if took := f.Until(func() bool { return len(again.Host.Held()) == 1 }); took > time.Second {
			t.Errorf("the next process has the seat after %v", took)
		}
	})
}
