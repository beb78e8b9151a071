package seat_test

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// witnessed starts a node whose witness's secret is the node's id.
func witnessed(f *seattest.Fleet, id string) *seattest.Node {
	n := f.Start(seattest.Config{ID: id, Witness: events.WitnessDigest(id), Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: true}})
	f.Until(func() bool { return n.Host.Ready() == nil })

	return n
}

// witnessedFleet has the nodes a, b and c, with that many seats each. It returns in the middle of a sweep interval.
func witnessedFleet(t *testing.T, each int) (f *seattest.Fleet, a, b, c *seattest.Node) {
	f = seattest.New(t, ttl)
	leveltest.Raise(t, f.Conn)
	a, b, c = witnessed(f, "a"), witnessed(f, "b"), witnessed(f, "c")
	f.Seats(handles(3 * each)...)
	holds(f, []*seattest.Node{a, b, c}, each, each, each)
	f.Advance(11 * time.Second)

	return f, a, b, c
}

// reveal gives a secret to the nodes at once.
func reveal(t *testing.T, secret string, to ...*seattest.Node) {
	t.Helper()
	var all sync.WaitGroup
	for _, n := range to {
		all.Go(func() {
			if err := n.Host.Ended(t.Context(), secret); err != nil {
				t.Errorf("%s: %v", n.ID, err)
			}
		})
	}
	all.Wait()
	synctest.Wait()
}

func ends(f *seattest.Fleet) []events.Recorded {
	return slices.DeleteFunc(f.History(events.StreamFleet), func(r events.Recorded) bool { return events.Name(r.Event) != "node-ended" })
}

// Each survivor gets more seats than a pass may usually claim, and only one of them hears the witness.
func TestSurvivorsTakeAllSeatsOfAnEndedNodeInOnePass(t *testing.T) {
	each := 1100
	if testing.Short() {
		each = 20
	}
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := witnessedFleet(t, each)
		lost := c.Host.Held()
		c.Kill()
		reveal(t, "c", a)

		if got := []int{len(a.Host.Held()), len(b.Host.Held())}; !slices.Equal(got, []int{3 * each / 2, 3 * each / 2}) {
			t.Fatalf("the survivors hold %v of %d seats", got, 3*each)
		}
		claims := f.Tenures(lost[0])
		if over := claims[len(claims)-1].Over; over == nil || over.Owner != c.Self || over.Ended != ends(f)[0].Seq {
			t.Errorf("the claim has the evidence %+v", over)
		}
		if _, ended := b.Host.NodeEndedFor("c"); !ended {
			t.Error("b does not know that c has ended")
		}
		if _, ended := b.Host.NodeEndedFor("a"); ended {
			t.Error("b says that a has ended")
		}
	})
}

func TestAnEndIsRecordedOnceThroughAnOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := witnessedFleet(t, 2)
		c.Kill()
		for _, n := range []*seattest.Node{a, b} {
			n.Conn.Faults.CutOff(true)
			time.AfterFunc(300*time.Millisecond, func() { n.Conn.Faults.CutOff(false) })
		}
		reveal(t, "c", a, b, a)
		reveal(t, "c", b)

		if got := ends(f); len(got) != 1 {
			t.Errorf("the end is recorded %d times", len(got))
		}
	})
}

// electing is an event log that answers no claim while it has no leader.
type electing struct {
	seat.Leases
	leaderless *atomic.Bool
}

func (e electing) ClaimEach(ctx context.Context, cs []commands.Claiming, unseen commands.Unseen) []commands.Claimed {
	if e.leaderless.Load() {
		return slices.Repeat([]commands.Claimed{{Err: events.ErrUnavailable}}, len(cs))
	}
	return e.Leases.ClaimEach(ctx, cs, unseen)
}

// The log elects its leaders when a node ends, so the first claims may get no answer.
func TestClaimsAfterAnEndAreSoonRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		leveltest.Raise(t, f.Conn)
		f.Seats("dev")
		a := witnessed(f, "a")
		holds(f, []*seattest.Node{a}, 1)
		var leaderless atomic.Bool
		b := f.Start(seattest.Config{ID: "b", Leases: func(l seat.Leases) seat.Leases { return electing{l, &leaderless} }})
		f.Advance(11 * time.Second)

		leaderless.Store(true)
		a.Kill()
		reveal(t, "a", b)
		leaderless.Store(false)

		if took := holds(f, []*seattest.Node{b}, 1); took > time.Second {
			t.Errorf("the seat waited for the next interval: %v", took)
		}
	})
}

// A holder learns from its tenure whether the one before it is dead, or may only be slow.
func TestATenureSaysWhetherItsFormerHolderHasEnded(t *testing.T) {
	for _, secret := range []string{"a", "never revealed"} {
		t.Run(secret, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := seattest.New(t, ttl)
				leveltest.Raise(t, f.Conn)
				f.Seats("dev")
				a := witnessed(f, "a")
				holds(f, []*seattest.Node{a}, 1)
				tenures := make(chan commands.Tenure, 1)
				part := seattest.Part{Called: "spy", OnUp: func(_ context.Context, s component.Held) error { tenures <- s.Tenure; return nil }}
				b := f.Start(seattest.Config{ID: "b", Parts: func(*seattest.Node) []component.Part { return []component.Part{part} }})

				a.Kill()
				reveal(t, secret, b)

				if got, want := (<-tenures).FormerEnded, secret == "a"; got != want {
					t.Errorf("FormerEnded is %t, want %t", got, want)
				}
			})
		})
	}
}

func TestNothingElseProvesAnEnd(t *testing.T) {
	for name, befall := range map[string]func(c *seattest.Node) (secret string){
		"a wrong secret":  func(c *seattest.Node) string { c.Conn.Faults.CutOff(true); return "guess" },
		"no secret":       func(c *seattest.Node) string { c.Conn.Faults.CutOff(true); return "" },
		"the digest":      func(c *seattest.Node) string { c.Conn.Faults.CutOff(true); return events.WitnessDigest("c") },
		"an orderly stop": func(c *seattest.Node) string { c.Stop(); return "c" },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, a, _, c := witnessedFleet(t, 2)
				a.Conn.Faults.Deafen(true) // its view still has the presence
				reveal(t, befall(c), a)

				if got := ends(f); len(got) > 0 {
					t.Errorf("recorded %+v", got[0].Event)
				}
			})
		})
	}
}

// A claim that the dead process had sent is stored after the proof, and after the passes that the proof brought.
func TestALateClaimOfAnEndedNodeIsTakenOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := witnessedFleet(t, 2)
		c.Kill()
		reveal(t, "c", a)
		a.Host.Wake() // which uses up the early pass that the revision would bring
		b.Host.Wake()
		synctest.Wait()
		f.Seats(append(handles(6), "new")...)

		dead := commands.New(seattest.NewLog(f.Conn), f.Subjects, c.Self)
		claim := commands.Claim{TTL: ttl, Protocol: seat.Protocol}
		if _, err := dead.Claim(t.Context(), events.SeatLease("new"), claim, a.LogClock().UnseenFor); err != nil {
			t.Fatal(err)
		}
		synctest.Wait()

		if got := seattest.Holders("new", a, b); len(got) != 1 {
			t.Errorf("the seat is held by %v", got)
		}
	})
}

func TestAnEndFreesOnlyTheLeasesOfItsProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := witnessedFleet(t, 2)
		c.Kill()
		reveal(t, "c", a)

		again := f.Start(seattest.Config{ID: "c"})
		if took := f.Until(func() bool { return again.Host.Ready() == nil }); took > heartbeat {
			t.Errorf("the next process waited %v for the presence", took)
		}
		holds(f, []*seattest.Node{a, b, again}, 2, 2, 2)
		if _, ended := a.Host.NodeEndedFor("c"); ended {
			t.Error("the restarted node counts as ended")
		}

		again.Conn.Faults.CutOff(true)
		reveal(t, "c", a, b)
		claim := commands.Claim{TTL: ttl, Ends: a.Host.EndOf}
		if _, err := a.Shell.Claim(t.Context(), events.SeatLease(again.Host.Held()[0]), claim, a.LogClock().UnseenFor); err == nil {
			t.Error("the proof for its predecessor has freed a seat of a living process")
		}
	})
}

func TestOneSurvivorLogsAnEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, a, b, c := witnessedFleet(t, 2)
		c.Kill()
		reveal(t, "c", a, b)

		ended := "ended=" + string(c.Self)
		if n := a.Log.Count("node_end_recorded", ended) + b.Log.Count("node_end_recorded", ended); n != 1 {
			t.Errorf("the end was logged %d times", n)
		}
	})
}

func TestANodeInACrashLoopStaysOutDespiteItsWitness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := witnessedFleet(t, 2)
		c.Kill()
		reveal(t, "c", a)

		again := f.Start(seattest.Config{ID: "c", CrashLoop: true})
		holds(f, []*seattest.Node{a, b, again}, 3, 3, 0)
		if took := f.Until(func() bool { return again.Host.Ready() == nil }); took < ttl {
			t.Errorf("it has rejoined after %v", took)
		}
		if again.Log.Count("node_waits_after_crashes") == 0 || again.Log.Count("node_id_in_use") > 0 {
			t.Errorf("it has not said why it waits:\n%s", again.Log)
		}
	})
}

func TestASeatReservedForAnEndedNodeIsFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := witnessedFleet(t, 2)
		handle := a.Host.Held()[0]
		f.Roster(events.RosterSeat{Handle: handle})
		holds(f, []*seattest.Node{a, b, c}, 1, 0, 0)

		c.Conn.Faults.Refuse(events.StreamFleet, f.Subjects.Families(events.KindSeat), 1000, events.ErrUnavailable)
		if _, _, err := a.Host.Move(t.Context(), handle, 0, "c", "ops"); err != nil {
			t.Fatal(err)
		}
		f.Until(func() bool { count, _ := handoffs(f); return count["handoff-released"] > 0 })
		c.Kill()
		reveal(t, "c", a)

		if got := seattest.Holders(handle, a, b); len(got) != 1 {
			t.Errorf("the seat is held by %v", got)
		}
		if count, _ := handoffs(f); count["handoff-abandoned"] != 1 {
			t.Errorf("the handoff goes on: %v", count)
		}
	})
}

func TestAHandoffEndsWithEitherNode(t *testing.T) {
	for _, victim := range []string{"a", "b"} {
		t.Run(victim, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := seattest.New(t, ttl)
				turn := make(longTurns)
				defer close(turn)
				leveltest.Raise(t, f.Conn)
				f.Seats("dev")
				a := f.Start(seattest.Config{ID: "a", Witness: events.WitnessDigest("a"), Gates: turn})
				holds(f, []*seattest.Node{a}, 1)

				b := witnessed(f, "b")
				if victim == "b" {
					b.Conn.Faults.Deafen(true) // so the handoff waits for it
				}
				if _, _, err := a.Host.Move(t.Context(), "dev", 0, "b", "ops"); err != nil {
					t.Fatal(err)
				}
				synctest.Wait()

				dead, survivor := a, b
				if victim == "b" {
					dead, survivor = b, a
				}
				dead.Kill()
				reveal(t, victim, survivor)

				if count, _ := handoffs(f); count["handoff-abandoned"] != 1 || !admitted(survivor, "dev") {
					t.Errorf("the handoff has %v, and %s holds %v", count, survivor.ID, survivor.Host.Held())
				}
			})
		})
	}
}

func TestThePresenceNamesItsWitnessFromLevelSeven(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		leveltest.Found(t, f.Conn, level.Six)
		a := witnessed(f, "a")
		if got := said(f, "a").Witness; got != "" {
			t.Errorf("at level 6, the presence has the witness %q", got)
		}

		raised, err := a.Shell.Upgrade(t.Context(), level.Seven)
		if err != nil {
			t.Fatal(err)
		}
		a.Host.Applied(t.Context(), raised.Revision)
		if got := said(f, "a").Witness; got != events.WitnessDigest("a") {
			t.Errorf("at level 7, the presence has the witness %q", got)
		}
	})
}
