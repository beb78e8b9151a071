package seat_test

import (
	"context"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

const older = seat.Protocol - 1

// TestOlderNodeBlocksClaims proves that a node claims no seat while one at a lower
// protocol lives, takes none that is handed to it either, that the older node goes
// on, and that everything moves once it is gone: the wait is named, its end is not
// waited for longer than the lease (V1).
func TestOlderNodeBlocksClaims(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		all := handles(6)
		f.Seats(all[:4]...)
		a := f.Start(seattest.Config{ID: "a", Protocol: older})
		holds(f, []*seattest.Node{a}, 4)
		b := f.Start(seattest.Config{ID: "b"})
		f.Until(func() bool { return b.Host.Ready() == nil })
		f.Seats(all...)
		f.Advance(3 * ttl)
		if n := len(b.Host.Held()); n != 0 {
			t.Fatalf("the newer node holds %d seats beside an older one", n)
		}
		if got := causes(f); got[events.DeclineGated] == 0 || len(got) != 1 {
			t.Errorf("declined for %v, want only %q", got, events.DeclineGated)
		}
		if !strings.Contains(b.Log.Shape(), "seat_claims_blocked_by_older_protocol") {
			t.Errorf("nothing names the wait:\n%s", b.Log)
		}
		a.Kill()
		if took := holds(f, []*seattest.Node{b}, 6); took > lapses+10*time.Second {
			t.Errorf("the newer node had all seats %v after the older one was killed", took)
		}
	})
}

// TestOlderSeatLeaseCounts proves that a seat lease at a lower protocol holds
// claims back although its node has no presence, as a draining one; that a duty's
// does not; and that only the log says when such a lease is over (V1).
func TestOlderSeatLeaseCounts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev", "ops")
		gone := commands.New(seattest.NewLog(f.Conn), f.Subjects, f.Boot("gone"))
		claim := commands.Claim{TTL: ttl, Protocol: older}
		never := func(uint64) (time.Duration, bool) { return 0, false }
		dev, err := gone.Claim(t.Context(), events.SeatLease("dev"), claim, never)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := gone.Claim(t.Context(), events.Lease{Kind: events.KindWorker, ID: "maintenance"}, claim, never); err != nil {
			t.Fatal(err)
		}
		b := f.Start(seattest.Config{ID: "b"})
		for range 6 { // renewals stand on no edge that the view has
			f.Advance(ttl / 2)
			if r := gone.Renew(t.Context(), []commands.Tenure{dev}); r[0].Err != nil {
				t.Fatal(r[0].Err)
			} else {
				dev = r[0].Tenure
			}
			if n := len(b.Host.Held()); n != 0 {
				t.Fatalf("the newer node holds %d seats beside an older lease", n)
			}
		}
		if took := holds(f, []*seattest.Node{b}, 2); took < ttl || took > lapses+10*time.Second {
			t.Errorf("the newer node had both seats %v after the last renewal", took)
		}
	})
}

// TestManyOlderLeases proves that the seats of older nodes that were killed are claimed once their leases
// have lapsed, however many there are (V1).
func TestManyOlderLeases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		all := handles(200)
		f.Seats(all...)
		gone := commands.New(seattest.NewLog(f.Conn), f.Subjects, f.Boot("gone"))
		var claims []commands.Claiming
		for _, handle := range all {
			claims = append(claims, commands.Claiming{Lease: events.SeatLease(handle), Claim: commands.Claim{TTL: ttl, Protocol: older}})
		}
		for _, c := range gone.ClaimEach(t.Context(), claims, func(uint64) (time.Duration, bool) { return 0, false }) {
			if c.Err != nil {
				t.Fatal(c.Err)
			}
		}
		b := f.Start(seattest.Config{ID: "b"})
		if took := f.Until(func() bool { return len(b.Host.Held()) > 0 }); took < ttl || took > lapses+7*time.Second {
			t.Errorf("the newer node had its first seat after %v", took)
		}
	})
}

// unread does not answer what a lease is, while it is on.
type unread struct {
	seat.Leases
	on atomic.Bool
}

func (u *unread) Lease(ctx context.Context, l events.Lease) (aggregates.Lease, error) {
	if u.on.Load() {
		return aggregates.Lease{}, events.ErrUnavailable
	}
	return u.Leases.Lease(ctx, l)
}

// TestOlderNodeIsNotForgotten proves that a node which cannot learn for a while whether the older one
// lives goes on declining its seats: it could not claim them (V1).
func TestOlderNodeIsNotForgotten(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		all := handles(4)
		f.Seats(all...)
		a := f.Start(seattest.Config{ID: "a", Protocol: older})
		holds(f, []*seattest.Node{a}, 4)
		reads := &unread{}
		b := f.Start(seattest.Config{ID: "b", Leases: func(l seat.Leases) seat.Leases { reads.Leases = l; return reads }})
		f.Until(func() bool { return causes(f)[events.DeclineGated] > 0 })
		reads.on.Store(true)
		f.Advance(3 * ttl)
		if n := len(a.Host.Held()); n != 4 || claimsOf(f, all) != 4 {
			t.Errorf("the older node holds %d seats, after %d claims; want all 4 untouched", n, claimsOf(f, all))
		}
		if b.Log.Count("seat_sweep_failed") == 0 {
			t.Error("every verdict was known: this test proves nothing")
		}
	})
}

// TestOlderNodeCountsBeforeItIsJudged proves that a node which has not yet learned whether an older lease
// lives declines seats: it could not claim them, and their source, at its share, would not take them back (V1).
func TestOlderNodeCountsBeforeItIsJudged(t *testing.T) {
	for name, c := range map[string]struct {
		source int          // the protocol of the node that offers its seats
		beside events.Lease // a lease that another process holds at the older protocol
	}{
		"the source":                {source: older},
		"another node":              {seat.Protocol, events.NodeLease("c")},
		"a seat without a presence": {seat.Protocol, events.SeatLease("removed")},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := seattest.New(t, ttl)
				all := handles(4)
				f.Seats(all...)
				a := f.Start(seattest.Config{ID: "a", Protocol: c.source})
				holds(f, []*seattest.Node{a}, 4)
				if c.beside.ID != "" {
					claim := commands.Claim{TTL: ttl, Protocol: older}
					if c.beside.Kind == events.KindNode {
						claim.Node = &events.NodeFacts{}
					}
					other := commands.New(seattest.NewLog(f.Conn), f.Subjects, f.Boot("c"))
					if _, err := other.Claim(t.Context(), c.beside, claim, func(uint64) (time.Duration, bool) { return 0, false }); err != nil {
						t.Fatal(err)
					}
				}
				reads := &unread{}
				reads.on.Store(true)
				f.Start(seattest.Config{ID: "b", Leases: func(l seat.Leases) seat.Leases { reads.Leases = l; return reads }})
				f.Advance(ttl / 2)
				if n := len(a.Host.Held()); n != 4 || claimsOf(f, all) != 4 || causes(f)[events.DeclineGated] == 0 {
					t.Errorf("a holds %d seats, after %d claims and the refusals %v; want all 4 declined and untouched", n, claimsOf(f, all), causes(f))
				}
			})
		})
	}
}

// TestOfferIsTakenBeforeTheFirstVerdict proves that, without an older lease, a handoff does not wait for
// its target's first pass (V1).
func TestOfferIsTakenBeforeTheFirstVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats(handles(4)...)
		a := f.Start(seattest.Config{ID: "a"})
		holds(f, []*seattest.Node{a}, 4)
		var asked atomic.Bool
		goOn := make(chan struct{})
		defer close(goOn)
		b := f.Start(seattest.Config{ID: "b", Behind: func() bool {
			if !asked.Swap(true) { // the first pass stalls here
				<-goOn
			}
			return false
		}})
		f.Advance(ttl / 2)
		if n := len(b.Host.Held()); n != 2 || passes(b) > 0 {
			t.Errorf("b holds %d seats after %d passes, and declined for %v; want 2 without a pass", n, passes(b), causes(f))
		}
	})
}

// comesUp starts an older node's presence right before the first claim of a seat.
type comesUp struct {
	seat.Leases
	once  sync.Once
	start func()
}

func (c *comesUp) ClaimEach(ctx context.Context, cs []commands.Claiming, unseen commands.Unseen) []commands.Claimed {
	c.once.Do(c.start)
	return c.Leases.ClaimEach(ctx, cs, unseen)
}

// TestOlderNodeComesUpDuringAClaim proves that the gate is judged again at the
// claim's own position: an older node that the pass did not see yet, but that came
// up before the claim, costs it the seat before anything is attached (V1).
func TestOlderNodeComesUpDuringAClaim(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev")
		old := commands.New(seattest.NewLog(f.Conn), f.Subjects, f.Boot("a"))
		hook := &hooks{}
		b := f.Start(seattest.Config{ID: "b", Parts: hook.parts("tools"), Leases: func(l seat.Leases) seat.Leases {
			return &comesUp{Leases: l, start: func() {
				_, err := old.Claim(t.Context(), events.NodeLease("a"), commands.Claim{TTL: ttl, Protocol: older, Node: &events.NodeFacts{}},
					func(uint64) (time.Duration, bool) { return 0, false })
				if err != nil {
					t.Error(err)
				}
			}}
		}})
		f.Until(func() bool { return len(f.Reasons("dev")) == 1 })
		f.Advance(ttl / 2)
		if got := f.Reasons("dev"); !slices.Equal(got, []events.Reason{events.ReasonOlder}) || len(hook.calls()) != 0 {
			t.Errorf("released for %v with hooks called, want once for %q and none", got, events.ReasonOlder)
		}
		holds(f, []*seattest.Node{b}, 1) // the older node never renewed
	})
}
