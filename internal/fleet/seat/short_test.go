package seat_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const fleetTTL = 45 * time.Second

// mixedFleet starts nodes that each hold one seat with the fleet's TTL and two with a short one.
func mixedFleet(t *testing.T, ids ...string) (*seattest.Fleet, []*seattest.Node) {
	return mixedFleetWith(t, seattest.Part{}, ids...)
}

func mixedFleetWith(t *testing.T, p component.Part, ids ...string) (*seattest.Fleet, []*seattest.Node) {
	f := seattest.New(t, fleetTTL)
	parts := func(*seattest.Node) []component.Part { return []component.Part{p} }
	var nodes []*seattest.Node
	var seats []events.RosterSeat
	for _, id := range ids {
		nodes = append(nodes, f.Start(seattest.Config{ID: id, Parts: parts, Limits: seat.Limits{Claim: 16, Release: 2}}))
		seats = append(seats, events.RosterSeat{Handle: "long-" + id, Node: id})
		for i := range 2 {
			seats = append(seats, events.RosterSeat{Handle: fmt.Sprint("short-", id, i), LeaseTTL: events.MillisOf(shortTTL)})
		}
	}
	f.Advance(time.Second)
	f.Roster(seats...)
	f.Advance(30 * time.Second)
	for _, n := range nodes {
		if held := n.Host.Held(); len(held) != 3 {
			t.Fatalf("%s holds %v, want three seats", n.ID, held)
		}
	}
	return f, nodes
}

func renewalsOf(f *seattest.Fleet, l events.Lease) (all []events.LeaseRenewed) {
	for _, r := range f.History(events.StreamFleet) {
		if e, ok := r.Event.(events.LeaseRenewed); ok && e.Lease == l {
			all = append(all, e)
		}
	}
	return all
}

func TestSurvivorsTakeShortLeasesBeforeThePresenceLapses(t *testing.T) {
	for offset := range 5 { // from the survivors' passes
		synctest.Test(t, func(t *testing.T) {
			f, nodes := mixedFleet(t, "a", "b", "c")
			f.Advance(time.Duration(offset) * time.Second)
			nodes[0].Kill()
			took := f.Until(func() bool { return len(nodes[1].Host.Held())+len(nodes[2].Host.Held()) == 8 })
			if took < shortTTL*2/3 || took > 7500*time.Millisecond {
				t.Errorf("the short seats were taken after %v", took)
			}
		})
	}
}

func TestEachTenureIsRenewedByItsOwnTTL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, nodes := mixedFleet(t, "a")
		for range 120 {
			f.Advance(250 * time.Millisecond)
			for _, handle := range nodes[0].Host.Held() {
				if _, err := nodes[0].Host.MayStart(handle); err != nil {
					t.Fatal(err)
				}
			}
		}
		short, long := renewalsOf(f, events.SeatLease("short-a0")), renewalsOf(f, events.SeatLease("long-a"))
		if len(short) < 25 || short[0].TTL.Duration() != shortTTL {
			t.Errorf("the short lease has the renewals %v", short)
		}
		if len(long) > 6 || long[0].TTL != 0 {
			t.Errorf("the long lease has the renewals %v", long)
		}
		if presence := renewalsOf(f, events.NodeLease("a")); len(presence) < 25 || presence[0].TTL != 0 {
			t.Errorf("the presence has the renewals %v", presence)
		}
	})
}

func TestAFrozenHolderStopsByTheTenuresTTL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, nodes := mixedFleet(t, "a")
		a := nodes[0]
		a.Conn.Faults.CutOff(true)
		defer a.Conn.Faults.CutOff(false)
		synctest.Wait()
		if left, _ := a.Host.Lasts("short-a0"); left > shortTTL {
			t.Errorf("a keeper is told that the lease lasts %v", left)
		}
		a.Clock.Ahead(shortTTL / 2)
		if _, err := a.Host.MayStart("short-a0"); !errors.As(err, new(*seat.StaleError)) {
			t.Errorf("admission after a missed heartbeat: %v", err)
		}
		a.Clock.Ahead(shortTTL / 2)
		if err := a.Host.Fence("short-a0", 1); err == nil {
			t.Error("the fence of the short lease is open after its TTL")
		}
		if err := a.Host.Fence("long-a", 1); err != nil {
			t.Errorf("the fence of the long lease: %v", err)
		}
		f.Advance(shortTTL / 3) // to the next round
		if held := a.Host.Held(); len(held) != 1 {
			t.Errorf("the node still runs %v", held)
		}
	})
}

func TestAfterAnElectionANodeClaimsItsShortLeasesAgainAndNoOthers(t *testing.T) {
	for offset := range 3 {
		synctest.Test(t, func(t *testing.T) {
			f, nodes := mixedFleet(t, "a", "b")
			a := nodes[0]
			f.Advance(time.Duration(offset) * time.Second)
			for _, n := range nodes {
				n.Conn.Faults.CutOff(true)
			}
			defer nodes[1].Conn.Faults.CutOff(false)
			f.Advance(9 * time.Second)
			a.Conn.Faults.CutOff(false) // b has not found the new leader yet
			f.Advance(900 * time.Millisecond)
			synctest.Wait()
			if held := a.Host.Held(); len(held) != 3 {
				t.Errorf("a holds %v, want three seats; its log:\n%s", held, a.Log)
			}
			if tenures := f.Tenures("long-a"); len(tenures) != 1 {
				t.Errorf("the long lease was claimed %d times", len(tenures))
			}
		})
	}
}

func TestANodeKeepsRoomForTheShortLeasesThatItIsGivingUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var slow atomic.Bool
		f, nodes := mixedFleetWith(t, seattest.Part{OnDown: func(context.Context, string, component.Mode) error {
			if slow.Load() {
				<-time.After(8 * time.Second)
			}
			return nil
		}}, "a", "b")
		peers := nodes[1].Host.Held()[1]
		before := len(f.Tenures(peers))
		slow.Store(true)
		defer slow.Store(false)
		for _, n := range nodes {
			n.Conn.Faults.CutOff(true)
		}
		defer nodes[1].Conn.Faults.CutOff(false)
		f.Advance(9 * time.Second)
		nodes[0].Conn.Faults.CutOff(false) // b has not found the new leader yet
		nodes[0].Host.Wake()
		f.Advance(900 * time.Millisecond)
		if len(f.Tenures(peers)) != before {
			t.Errorf("a has taken %s of b", peers)
		}
	})
}

func TestAChangedTTLAppliesFromTheNextTenure(t *testing.T) {
	for _, c := range []struct{ before, after, next time.Duration }{
		{0, shortTTL, shortTTL},
		{shortTTL, 0, fleetTTL},
		{shortTTL, time.Hour, fleetTTL},
	} {
		synctest.Test(t, func(t *testing.T) {
			f := seattest.New(t, fleetTTL)
			f.Roster(events.RosterSeat{Handle: "dev", LeaseTTL: events.MillisOf(c.before)})
			a := f.Start(seattest.Config{ID: "a"})
			f.Until(func() bool { return a.Host.Has("dev") })
			b := f.Start(seattest.Config{ID: "b"})
			f.Roster(events.RosterSeat{Handle: "dev", LeaseTTL: events.MillisOf(c.after)})
			f.Advance(time.Minute)
			a.Kill()
			f.Until(func() bool { return b.Host.Has("dev") })
			if warned := a.Log.Count("seat_lease_ttl_capped"); (warned == 1) != (c.after > fleetTTL) {
				t.Errorf("%d warnings of a lease_ttl of %v", warned, c.after)
			}
			tenures := f.Tenures("dev")
			if len(tenures) != 2 || tenures[1].TTL.Duration() != c.next || !tenures[1].Over.Proves(tenures[0].TTL) {
				t.Errorf("from %v to %v, the tenures are %+v", c.before, c.after, tenures)
			}
		})
	}
}

func TestAHandoffClaimsWithTheSeatsTTL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, nodes := mixedFleet(t, "a", "b")
		moving := nodes[0].Host.Held()[1]
		nodes[0].Stop()
		f.Until(func() bool { return nodes[1].Host.Has(moving) })
		tenures := f.Tenures(moving)
		if last := tenures[len(tenures)-1]; last.Saga == "" || last.TTL.Duration() != shortTTL {
			t.Errorf("the successor claimed %+v", last)
		}
	})
}

func TestStartsThatGetNoAnswerAreRepeatedEverMoreSlowly(t *testing.T) {
	for _, c := range []struct {
		failing         string
		lag             time.Duration // above the pause between two starts, the view still shows the lease of the first
		soon, aMinuteOn int           // starts within two seconds, at least; and within a minute, at most
	}{{"short", 0, 6, 45}, {"short", 300 * time.Millisecond, 3, 45}, {"long", 0, 1, 14}} {
		synctest.Test(t, func(t *testing.T) {
			f := seattest.New(t, fleetTTL)
			f.Roster(events.RosterSeat{Handle: "short", LeaseTTL: events.MillisOf(shortTTL)}, events.RosterSeat{Handle: "long"})
			memory := seattest.Part{Called: "memory", OnUp: func(_ context.Context, s component.Held) error {
				if s.Tenure.Lease.ID == c.failing {
					return events.ErrUnavailable
				}
				return nil
			}}
			f.Start(seattest.Config{ID: "a", Lag: c.lag, Parts: func(*seattest.Node) []component.Part { return []component.Part{memory} }})
			f.Until(func() bool { return len(f.Tenures(c.failing)) > 0 })
			f.Advance(2 * time.Second)
			soon := len(f.Tenures(c.failing))
			f.Advance(58 * time.Second)
			if all := len(f.Tenures(c.failing)); soon < c.soon || all > c.aMinuteOn {
				t.Errorf("%s was started %d times within two seconds, and %d within a minute", c.failing, soon, all)
			}
		})
	}
}

func TestShortLeasesAreNotHandedToASilentNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, nodes := mixedFleet(t, "a", "b", "c")
		nodes[2].Kill()
		f.Advance(2 * shortTTL)
		before := len(f.History(events.StreamFleet))
		if _, _, err := nodes[0].Host.Move(t.Context(), nodes[0].Host.Held()[1], 0, "c", "ops"); !errcode.Is(err, errcode.NotEligible) {
			t.Errorf("a move to the silent node: %v", err)
		}
		nodes[0].Stop()
		f.Until(func() bool { return len(nodes[1].Host.Held()) == 7 })
		offered := map[events.Incarnation]bool{}
		for _, r := range f.History(events.StreamFleet)[before:] {
			if e, ok := r.Event.(events.HandoffRequested); ok {
				offered[e.To] = true
			}
		}
		if !offered[nodes[1].Self] || offered[nodes[2].Self] {
			t.Errorf("seats were offered to %v", offered)
		}
	})
}
