package seat_test

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

const defaultTTL = 45 * time.Second

func isQuick(handle string) bool { return strings.HasPrefix(handle, "quick") }

// pulsing starts the nodes a, b and c. Each holds a quick seat and a patient one, which are named after it.
func pulsing(t *testing.T, change func(*seattest.Config)) (f *seattest.Fleet, a, b, c *seattest.Node) {
	f = seattest.New(t, defaultTTL)
	leveltest.Raise(t, f.Conn)
	var nodes []*seattest.Node
	var pinned, free []events.RosterSeat
	for _, id := range []string{"a", "b", "c"} {
		cfg := seattest.Config{ID: id, Quick: isQuick, Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: true}}
		if change != nil {
			change(&cfg)
		}
		nodes = append(nodes, f.Start(cfg))
		for _, handle := range []string{"quick-" + id, "patient-" + id} {
			pinned = append(pinned, events.RosterSeat{Handle: handle, Node: id})
			free = append(free, events.RosterSeat{Handle: handle})
		}
	}
	f.Roster(pinned...)
	holds(f, nodes, 2, 2, 2)
	f.Roster(free...)
	f.Advance(11 * time.Second)

	return f, nodes[0], nodes[1], nodes[2]
}

func named(f *seattest.Fleet, name string) []events.Recorded {
	return slices.DeleteFunc(f.History(events.StreamFleet), func(r events.Recorded) bool { return events.Name(r.Event) != name })
}

// fence asks the fence of a seat's first tenure in the background.
func fence(n *seattest.Node, handle string) <-chan error {
	answer := make(chan error, 1)
	go func() { answer <- n.Host.Fence(handle, 1) }()
	synctest.Wait()

	return answer
}

func cutOff(cut bool, nodes ...*seattest.Node) {
	for _, n := range nodes {
		n.Conn.Faults.CutOff(cut)
	}
}

// takenOver reports whether a or b runs the quick seat of c, and requires that c does not then.
func takenOver(t *testing.T, a, b, c *seattest.Node) bool {
	t.Helper()
	taken := admitted(a, "quick-c") || admitted(b, "quick-c")
	if taken && admitted(c, "quick-c") {
		t.Fatal("VIOLATION: two nodes admit turns")
	}

	return taken
}

func noSeatMoved(t *testing.T, f *seattest.Fleet) {
	t.Helper()
	if claims, revoked := named(f, "seat-claimed"), named(f, "pulse-revoked"); len(claims) != 6 || len(revoked) > 0 {
		t.Errorf("6 seats were claimed %d times, and %d pulses revoked", len(claims), len(revoked))
	}
}

func TestOnlyTheQuickSeatsOfASilentNodeMoveWithinTwoSeconds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := pulsing(t, nil)
		cutOff(true, c)
		took := f.Until(func() bool { return takenOver(t, a, b, c) })
		if took < events.PulseTTL-events.PulseTTL/4 || took > 2*time.Second {
			t.Errorf("the seat moved after %v", took)
		}
		if over := f.Tenures("quick-c")[1].Over; over.Revoked != named(f, "pulse-revoked")[0].Seq {
			t.Errorf("the claim has the evidence %+v", over)
		}

		f.Advance(20 * time.Second)
		if err := c.Host.Fence("patient-c", 1); err != nil || len(f.Tenures("patient-c")) != 1 {
			t.Errorf("the patient seat has %d tenures, and its fence says %v", len(f.Tenures("patient-c")), err)
		}
		waiting := fence(c, "quick-c")
		if len(waiting) > 0 {
			t.Fatalf("under a stale pulse the fence says %v", <-waiting)
		}

		cutOff(false, c)
		if err := <-waiting; !errors.As(err, new(*seat.NotHeldError)) {
			t.Errorf("after the takeover the fence says %v", err)
		}
		holds(f, []*seattest.Node{a, b, c}, 2, 2, 2)
	})
}

func TestATenureWaitsOutAnOutageOfTheLog(t *testing.T) {
	for _, away := range []time.Duration{time.Second, 2 * time.Second, 5 * time.Second, 20 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			var resumed atomic.Bool
			f, a, b, c := pulsing(t, func(cfg *seattest.Config) {
				cfg.Renewed = func(handles []string) { resumed.CompareAndSwap(false, slices.Equal(handles, []string{"quick-c"})) }
			})
			cutOff(true, a, b, c)
			f.Advance(away)
			waiting := fence(c, "quick-c")
			stale := away > events.PulseTTL
			if stale && (len(waiting) > 0 || admitted(c, "quick-c")) {
				t.Errorf("away for %v: the seat acts", away)
			}

			cutOff(false, a, b)
			f.Advance(away / 4) // nodes do not return at the same moment
			cutOff(false, c)
			if err := <-waiting; err != nil {
				t.Errorf("away for %v: the fence says %v", away, err)
			}
			f.Advance(time.Minute)
			noSeatMoved(t, f)
			if stale && !resumed.Load() {
				t.Errorf("away for %v: deferred turns were not told to start", away)
			}
		})
	}
}

func TestAStallOfOneSecondMovesNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := pulsing(t, nil)
		random := rand.New(rand.NewPCG(136, 1))
		for range 50 {
			n := []*seattest.Node{a, b, c}[random.IntN(3)]
			cutOff(true, n)
			f.Advance(time.Second)
			cutOff(false, n)
			f.Advance(time.Second + time.Duration(random.Int64N(int64(time.Second))))
		}
		noSeatMoved(t, f)
	})
}

func TestAStoppedSeatWaitsForItsPulseToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := pulsing(t, nil)
		c.Host.StopTurn("quick-c")
		cutOff(true, a, b, c)
		f.Advance(2 * time.Second)
		waiting := fence(c, "quick-c")
		if len(waiting) > 0 {
			t.Fatalf("the fence says %v, with which the seat may post", <-waiting)
		}
		if left, quick := c.Host.Fresh("quick-c"); !quick || left > 0 {
			t.Errorf("its programs may run for %v", left)
		}
		if _, quick := c.Host.Fresh("patient-c"); quick {
			t.Error("the programs of a patient seat are stopped")
		}

		began := time.Now()
		if err := <-waiting; !errors.As(err, new(*seat.NotHeldError)) || time.Since(began) > defaultTTL {
			t.Errorf("after %v without the log the fence says %v", time.Since(began), err)
		}
	})
}

func TestASlowNodeStatesALongerPulseAndThenAShortOneAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _, _, c := pulsing(t, nil)
		stated := func() time.Duration {
			all := f.History(events.StreamFleet, f.Subjects.Renewal(events.PulseLease("c")))
			return all[len(all)-1].Event.(events.LeaseRenewed).TTL.Duration()
		}
		for _, delay := range []time.Duration{700 * time.Millisecond, 2 * time.Second} {
			c.Conn.Faults.Delay(delay)
			f.Advance(time.Minute)
			if got := stated(); got != 5*delay || !admitted(c, "quick-c") {
				t.Errorf("with round trips of %v the pulse is %v", delay, got)
			}
		}

		c.Conn.Faults.Delay(0)
		f.Advance(time.Minute)
		if got := stated(); got != events.PulseTTL {
			t.Errorf("with quick round trips the pulse is %v", got)
		}
		noSeatMoved(t, f)
	})
}

// shortening stores the renewal that shortens a pulse first, and then is cut off before the answer.
type shortening struct {
	seat.Leases
	longest *time.Duration
	lost    *atomic.Bool
}

func (u shortening) Renew(ctx context.Context, ts []commands.Tenure) []commands.Renewed {
	if ts[0].Lease.Kind != events.KindPulse {
		return u.Leases.Renew(ctx, ts)
	}
	if !u.lost.Load() {
		renewed := u.Leases.Renew(ctx, ts)
		if ts[0].TTL >= *u.longest {
			*u.longest = ts[0].TTL
			return renewed
		}
		u.lost.Store(true)
	}

	return []commands.Renewed{{Tenure: ts[0], Err: events.ErrUnknown}}
}

func TestAShorterPulseWithoutAnAnswerLeavesNoSeatWithTwoHolders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lost atomic.Bool
		f, a, b, c := pulsing(t, func(cfg *seattest.Config) {
			if cfg.ID == "c" {
				cfg.Leases = func(l seat.Leases) seat.Leases { return shortening{l, new(time.Duration), &lost} }
			}
		})
		c.Conn.Faults.Slow(events.StreamFleet, f.Subjects.Renewal(events.PulseLease("c")), 3, time.Second)
		f.Until(lost.Load)
		f.Until(func() bool { return takenOver(t, a, b, c) })
	})
}

func TestANodeThatFindsTheLogSlowBlamesNoPeerSooner(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := pulsing(t, nil)
		a.Conn.Faults.Delay(time.Second)
		f.Advance(time.Minute)
		a.Conn.Faults.Delay(0)
		for range 4 { // a is never late by its own pulse, and is the first to return
			cutOff(true, b, c)
			f.Advance(2 * time.Second)
			cutOff(false, b, c)
			f.Advance(time.Second)
		}
		noSeatMoved(t, f)
	})
}

func TestASeatThatNobodyTookIsClaimedAgainUnderTheNextPulse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := pulsing(t, nil)
		f.Roster(events.RosterSeat{Handle: "quick-c", Node: "c"})
		holds(f, []*seattest.Node{a, b, c}, 0, 0, 1)
		cutOff(true, c)
		f.Advance(3 * time.Second)
		waiting := fence(c, "quick-c")
		cutOff(false, c)

		if err := <-waiting; err == nil {
			t.Error("the tenure goes on after its pulse was revoked")
		}
		if took := f.Until(func() bool { return admitted(c, "quick-c") }); took > time.Second {
			t.Errorf("the seat was dark for another %v", took)
		}
		claims := f.Tenures("quick-c")
		if len(claims) != 2 || claims[1].Pulse != claims[0].Pulse+1 || !slices.Equal(f.Reasons("quick-c"), []events.Reason{events.ReasonPulseLost}) {
			t.Errorf("the claims are %+v, and the releases %v", claims, f.Reasons("quick-c"))
		}

		f.Roster(events.RosterSeat{Handle: "quick-c"})
		if _, err := a.Shell.Claim(t.Context(), events.SeatLease("quick-c"), commands.Claim{TTL: defaultTTL}, a.LogClock().UnseenFor); err == nil {
			t.Error("the new tenure could be claimed")
		}
		f.Advance(time.Minute)
		if got := len(f.Tenures("quick-c")); got != 2 {
			t.Errorf("the old revocation has freed the new tenure: %d claims", got)
		}
	})
}

// slowClaims holds the answers to claims of seats back.
type slowClaims struct {
	seat.Leases
	by *atomic.Int64
}

func (s slowClaims) ClaimEach(ctx context.Context, cs []commands.Claiming, unseen commands.Unseen) []commands.Claimed {
	claimed := s.Leases.ClaimEach(ctx, cs, unseen)
	<-time.After(time.Duration(s.by.Swap(0)))

	return claimed
}

func TestAClaimThatOutlivesItsPulseIsGivenUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var by atomic.Int64
		f, a, b, c := pulsing(t, func(cfg *seattest.Config) {
			cfg.Leases = func(l seat.Leases) seat.Leases { return slowClaims{l, &by} }
		})
		f.Roster(events.RosterSeat{Handle: "quick-c", Node: "c"})
		holds(f, []*seattest.Node{a, b, c}, 0, 0, 1)
		by.Store(int64(10 * time.Second))
		f.Roster(events.RosterSeat{Handle: "quick-new", Node: "c"})
		f.Until(func() bool { return len(f.Tenures("quick-new")) == 1 })
		cutOff(true, c)
		f.Advance(3 * time.Second)
		cutOff(false, c)

		f.Until(func() bool { return admitted(c, "quick-new") })
		if got := f.Reasons("quick-new"); !slices.Equal(got, []events.Reason{events.ReasonPulseLost}) {
			t.Errorf("the releases are %v", got)
		}
	})
}

func TestAFencedQuickSeatHasToLapse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := pulsing(t, nil)
		if _, err := f.Op.Fence(t.Context(), events.SeatLease("quick-c"), 1, "restore", "ada"); err != nil {
			t.Fatal(err)
		}
		cutOff(true, c)
		if took := f.Until(func() bool { return admitted(a, "quick-c") || admitted(b, "quick-c") }); took < defaultTTL {
			t.Errorf("the seat moved after %v", took)
		}
	})
}

func TestTenuresAndPulsesFollowTheRoles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var quick atomic.Bool
		f, a, b, c := pulsing(t, func(cfg *seattest.Config) {
			cfg.Quick = func(handle string) bool { return quick.Load() && isQuick(handle) }
		})
		if got := named(f, "pulse-claimed"); len(got) > 0 {
			t.Errorf("%d pulses without a quick seat", len(got))
		}

		for _, wanted := range []bool{true, false} {
			quick.Store(wanted)
			f.Advance(10 * time.Second)
			holds(f, []*seattest.Node{a, b, c}, 2, 2, 2)
			if claims := f.Tenures("quick-c"); (claims[len(claims)-1].Pulse != 0) != wanted {
				t.Errorf("quick is %v, and the claims are %+v", wanted, claims)
			}
		}

		f.Advance(time.Minute)
		want := []events.Reason{events.ReasonFailover, events.ReasonFailover}
		if got := f.Reasons("quick-c"); !slices.Equal(got, want) || len(f.Reasons("patient-c")) > 0 {
			t.Errorf("the releases are %v and %v", got, f.Reasons("patient-c"))
		}
		if released, revoked := named(f, "pulse-released"), named(f, "pulse-revoked"); len(released) != 3 || len(revoked) > 0 {
			t.Errorf("%d pulses were released, and %d revoked", len(released), len(revoked))
		}
	})
}

func TestPulsesDoNotPileUpAndEndWithTheirNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, _, _, c := pulsing(t, nil)
		f.Advance(5 * time.Minute)
		if got, most := len(named(f, "pulse-renewed")), 3*int(time.Minute/(events.PulseTTL/4)); got > most || got == 0 {
			t.Errorf("the log has %d renewals, and a minute makes %d", got, most)
		}

		c.Stop()
		f.Advance(time.Minute)
		if released, revoked := named(f, "pulse-released"), named(f, "pulse-revoked"); len(released) != 1 || len(revoked) > 0 {
			t.Errorf("%d pulses were released, and %d revoked", len(released), len(revoked))
		}
	})
}

func TestAPulseIsRevokedAlsoIfItsRenewalsAreNotHeard(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := pulsing(t, nil)
		a.Conn.Faults.Deafen(true)
		b.Conn.Faults.Deafen(true)
		f.Advance(20 * time.Second)
		noSeatMoved(t, f)

		cutOff(true, c)
		if took := f.Until(func() bool { return len(named(f, "pulse-revoked")) > 0 }); took > 4*time.Second {
			t.Errorf("the pulse was revoked after %v", took)
		}
		a.Conn.Faults.Deafen(false)
		b.Conn.Faults.Deafen(false)
	})
}

func TestATeardownEndsTheWaitForThePulse(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := pulsing(t, withDown(func(n *seattest.Node, handle string) error {
			_ = n.Host.Fence(handle, 1) // as an inbox waits for its turn
			return nil
		}))
		cutOff(true, a, b, c)
		f.Advance(2 * time.Second)
		waiting := fence(c, "quick-c")
		began := time.Now()
		c.Host.Hurry(t.Context())

		if err := <-waiting; !errors.As(err, new(*seat.NotHeldError)) || time.Since(began) > 0 {
			t.Errorf("after %v the fence says %v", time.Since(began), err)
		}
	})
}

func TestSeatsAreNotClaimedWhileThePulseIsOnItsWay(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, defaultTTL)
		leveltest.Raise(t, f.Conn)
		a := f.Start(seattest.Config{ID: "a", Quick: isQuick})
		a.Conn.Faults.Refuse(events.StreamFleet, f.Subjects.Tenure(events.PulseLease("a")), 3, errors.New("no"))
		f.Seats("quick-a")
		holds(f, []*seattest.Node{a}, 1)

		if claim := f.Tenures("quick-a")[0]; claim.Pulse == 0 {
			t.Errorf("the first claim is %+v", claim)
		}
	})
}
