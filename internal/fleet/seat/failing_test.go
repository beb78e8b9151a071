package seat_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// unanswered is a node whose claims of seats get no answer, while all else does.
type unanswered struct{ seat.Leases }

func (unanswered) ClaimEach(_ context.Context, cs []commands.Claiming, _ commands.Unseen) []commands.Claimed {
	out := make([]commands.Claimed, len(cs))
	for i := range out {
		out[i].Err = events.ErrUnavailable
	}
	return out
}

// darkest is the longest time between a seat's release and its next claim, and how often
// a seat was released.
func darkest(f *seattest.Fleet) (longest time.Duration, releases int) {
	since := map[string]time.Time{}
	for _, r := range f.History(events.StreamFleet) {
		switch e := r.Event.(type) {
		case events.LeaseReleased:
			if e.Lease.Kind == events.KindSeat {
				since[e.Lease.ID] = r.At
				releases++
			}
		case events.LeaseClaimed:
			if at, was := since[e.Lease.ID]; was {
				longest = max(longest, r.At.Sub(at))
				delete(since, e.Lease.ID)
			}
		}
	}
	for _, at := range since {
		longest = max(longest, time.Since(at))
	}
	return longest, releases
}

// TestTargetThatTakesNothing proves that a node which renews its presence and takes no
// seat is handed fewer and fewer of them, and that those it was handed are soon served
// elsewhere.
func TestTargetThatTakesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats(handles(8)...)
		a := f.Start(seattest.Config{ID: "a"})
		holds(f, []*seattest.Node{a}, 8)
		f.Start(seattest.Config{ID: "b", Leases: func(l seat.Leases) seat.Leases { return unanswered{l} }})
		f.Advance(30 * time.Minute)
		dark, releases := darkest(f)
		if dark > 20*time.Second {
			t.Errorf("a seat was dark for %v", dark)
		}
		if releases > 12 {
			t.Errorf("%d seats were given up for it in half an hour", releases)
		}
		if n := len(a.Host.Held()); n != 8 {
			t.Errorf("%d seats are served, want 8", n)
		}
	})
}

// TestQueuedMovesFollowTheFleet proves that seats which wait for their turn to move are
// spread over the nodes that there are by then, not over those of the pass that began it.
func TestQueuedMovesFollowTheFleet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const slow = 3 * time.Second
		f := seattest.New(t, ttl)
		all := handles(16)
		f.Seats(all...)
		limits := seat.Limits{Claim: 16, Release: 16}
		a := f.Start(seattest.Config{ID: "a", Limits: limits})
		holds(f, []*seattest.Node{a}, 16)
		nodes := []*seattest.Node{a}
		for _, id := range []string{"b", "c"} {
			n := f.Start(seattest.Config{ID: id, Limits: limits})
			n.Conn.Faults.Slow(events.StreamFleet, f.Subjects.Families(events.KindSeat), 1000, slow)
			nodes = append(nodes, n)
			f.Advance(11 * time.Second) // a hands seats to b, two at a time, before c comes
		}
		holds(f, nodes, 6, 5, 5)
		f.Advance(time.Minute)
		onlyOne(t, all, nodes...)
		// A pass of the target may try a seat just before its release. Its batch then keeps the seat's lock for one slow
		// write, and the handoff's claim takes another.
		if dark, releases := darkest(f); dark > 2*slow+time.Second || releases != 10 {
			t.Errorf("%d seats were moved, the longest dark for %v", releases, dark)
		}
	})
}
