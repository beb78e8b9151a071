package seat_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// unable are a node's hooks when it cannot run some seats.
func unable(handles ...string) *hooks {
	h, missing := &hooks{}, errors.New("no such program")
	refuse := func(_ context.Context, handle string) error {
		for _, bad := range handles {
			if handle == bad {
				return missing
			}
		}
		return nil
	}
	h.on("up tools", refuse)
	h.on("warm tools", refuse)
	return h
}

// of counts the events of the seat in the fleet's log.
func of(f *seattest.Fleet, handle string) (n int) {
	for _, r := range f.History(events.StreamFleet) {
		if events.SeatIn(r.Subject) == handle {
			n++
		}
	}
	return n
}

// TestSeatThatOneNodeCanRun proves that a seat runs on the one node that can run it, also if
// that node has its share of seats, and that the fleet is then at rest with equal shares (P9).
func TestSeatThatOneNodeCanRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		all := handles(6)
		f.Seats(all[:5]...)
		c := f.Start(seattest.Config{ID: "c", Parts: unable().parts("tools")})
		f.Until(func() bool { return c.Host.Ready() == nil })
		a := f.Start(seattest.Config{ID: "a", Parts: unable("s05").parts("tools")})
		b := f.Start(seattest.Config{ID: "b", Parts: unable("s05").parts("tools")})
		nodes := []*seattest.Node{c, a, b}
		f.Until(func() bool {
			held := 0
			for _, n := range nodes {
				held += len(n.Host.Held())
			}
			return held == 5 && len(c.Host.Held()) == 2
		})
		f.Seats(all...)
		took := f.Until(func() bool { return admitted(c, "s05") })
		if took > 30*time.Second {
			t.Errorf("the seat was dark for %v", took)
		}
		f.Advance(5 * time.Minute)
		holds(f, nodes, 2, 2, 2)
		before := len(f.History(events.StreamFleet, f.Subjects.Tenure(events.SeatLease("*"))))
		f.Advance(5 * time.Minute)
		if after := len(f.History(events.StreamFleet, f.Subjects.Tenure(events.SeatLease("*")))); after != before || !admitted(c, "s05") {
			t.Errorf("%d events of seats at rest", after-before)
		}
	})
}

// TestSeatThatNoNodeCanRun proves that a seat which each node refuses is tried less and less
// often, and soon after a new revision of the company.
func TestSeatThatNoNodeCanRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("s00", "s01", "s02")
		var nodes []*seattest.Node
		for _, id := range []string{"a", "b", "c"} {
			nodes = append(nodes, f.Start(seattest.Config{ID: id, Parts: unable("s00").parts("tools")}))
		}
		f.Until(func() bool { return len(f.Reasons("s00")) > 0 })
		f.Advance(10 * time.Minute)
		tries := len(f.Tenures("s00"))
		t.Logf("%d claims, %d events", tries, of(f, "s00"))
		if n := of(f, "s00"); n > 50 || tries < 6 {
			t.Errorf("%d events and %d claims in ten minutes", n, tries)
		}
		f.Seats("s00", "s01", "s02", "s03")
		if took := f.Until(func() bool { return len(f.Tenures("s00")) > tries }); took > 10*time.Second {
			t.Errorf("tried %v after the revision", took)
		}
		onlyOne(t, []string{"s00", "s01", "s02"}, nodes...)
	})
}

// TestRefusalThatPasses proves that a node which is short of something for a moment tries again
// within seconds, and that a log which does not answer is no refusal.
func TestRefusalThatPasses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("s00")
		hook := unable("s00")
		a := f.Start(seattest.Config{ID: "a", Parts: hook.parts("tools")})
		f.Until(func() bool { return len(f.Reasons("s00")) > 0 })
		hook.on("up tools", func(context.Context, string) error { return events.ErrUnavailable })
		f.Until(func() bool { return len(f.Reasons("s00")) > 1 })
		f.Advance(time.Second)
		if r := a.Host.Refusals()["s00"]; len(r) != 1 || !r[0].Again {
			t.Errorf("refusals %v", r)
		}
		hook.on("up tools", nil)
		if took := f.Until(func() bool { return admitted(a, "s00") }); took > 10*time.Second {
			t.Errorf("it runs after %v", took)
		}
		f.Advance(time.Second)
		if r := a.Host.Refusals(); len(r) != 0 {
			t.Errorf("refusals %v", r)
		}
	})
}
