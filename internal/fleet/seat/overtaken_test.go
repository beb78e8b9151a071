package seat_test

import (
	"context"
	"errors"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// overtaken returns two nodes. The first was cut off until the second had its seat, dev, and cannot
// take down what runs there.
func overtaken(t *testing.T, f *seattest.Fleet) (a, b *seattest.Node) {
	t.Helper()
	hook := &hooks{}
	hook.on("down tools", func(context.Context, string) error { return errors.New("alive") })
	a = holding(t, f, seattest.Config{ID: "a", Parts: hook.parts("tools")})
	b = f.Start(seattest.Config{ID: "b"})
	a.Conn.Faults.CutOff(true)
	holds(f, []*seattest.Node{b}, 1)
	a.Conn.Faults.CutOff(false)
	f.Until(func() bool { return a.Host.Ready() == nil })
	f.Advance(ttl)
	if len(a.Host.Unproven()) != 1 {
		t.Fatal("the seat is not undead: this test proves nothing")
	}
	return a, b
}

// TestOvertakenNodeDeclinesTheSeat proves that a node declines a seat that it has not taken down yet, so
// that the seat goes on where it is (H4, P9).
func TestOvertakenNodeDeclinesTheSeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		_, b := overtaken(t, f)
		if _, _, err := b.Host.Move(t.Context(), "dev", 0, "a", "ops@acme.example"); err != nil {
			t.Fatal(err)
		}
		f.Advance(30 * time.Minute)
		if got := f.Reasons("dev"); len(got) > 0 || !admitted(b, "dev") {
			t.Errorf("the seat was given up for %v", got)
		}
		if got := causes(f); got[events.DeclineUnproven] != 1 || len(got) != 1 {
			t.Errorf("declined for %v, want once for %q", got, events.DeclineUnproven)
		}
	})
}

// TestOvertakenSeatCountsOnce proves that a seat which one node has not taken down yet, and another one
// runs, does not stand for one that is free, nor cost the first node a place (P7, P11).
func TestOvertakenSeatCountsOnce(t *testing.T) {
	for name, only := range map[string]string{"a seat that only this node may run": "a", "a seat for any node": ""} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := seattest.New(t, ttl)
				a, _ := overtaken(t, f)
				f.Roster(events.RosterSeat{Handle: "dev"}, events.RosterSeat{Handle: "free", Node: only})
				f.Advance(time.Minute)
				if got := a.Host.Held(); !slices.Equal(got, []string{"free"}) {
					t.Errorf("held: %v, want the seat that is free", got)
				}
			})
		})
	}
}
