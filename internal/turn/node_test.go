package turn_test

import (
	"context"
	"encoding/json"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// fleetOfNodes is a fleet whose nodes run the seats dev and ops.
func fleetOfNodes(t *testing.T) *seattest.Fleet {
	t.Helper()
	f := seattest.New(t, deskTTL)
	if err := nodetest.Apply(t.Context(), f, events.RosterSeat{Handle: "dev"}, events.RosterSeat{Handle: "ops"}); err != nil {
		t.Fatal(err)
	}
	return f
}

// boot starts a node whose seats are run by a.
func boot(t *testing.T, f *seattest.Fleet, id string, a *agent) *nodetest.Node {
	t.Helper()
	n := nodetest.Start(t.Context(), f, id, func(_ *nodetest.Node, g *node.Given) {
		g.Runner = func(company.Role) runner.Runner { return a }
	})
	t.Cleanup(func() {
		if err := n.Stop(); err != nil {
			t.Errorf("node %s: %v", id, err)
		}
	})
	return n
}

// TestSchedule7OneEventIDForTwoSeats proves that one event sent to two seats of
// one node runs on both, and once on each (W1).
func TestSchedule7OneEventIDForTwoSeats(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOfNodes(t)
		a := &agent{}
		n := boot(t, f, "a", a)
		f.Until(func() bool { return len(n.Held()) == 2 })
		for range 2 {
			for _, handle := range []string{"dev", "ops"} {
				_, err := f.Op.Send(t.Context(), events.Mail{Handle: handle, Mailbox: events.Inbox, ID: "e1", Type: events.TaskAssigned, Time: time.Now(), Data: json.RawMessage(`1`)})
				if err != nil {
					t.Fatal(err)
				}
			}
		}
		f.Advance(time.Second)
		var seats []string
		a.mu.Lock()
		for _, r := range a.runs {
			seats = append(seats, r.Seat)
		}
		a.mu.Unlock()
		slices.Sort(seats)
		if !slices.Equal(seats, []string{"dev", "ops"}) {
			t.Errorf("ran on %q, want once on each", seats)
		}
	})
}

// TestSchedule15KilledBeforeTheSettle proves that a node killed between a turn's
// completion and its settle, and restarted at once with a view that does not advance,
// does not run the mail again: the ledger is asked, never a view (K1).
func TestSchedule15KilledBeforeTheSettle(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOfNodes(t)
		a := &agent{}
		n := boot(t, f, "a", a)
		f.Until(func() bool { return len(n.Held()) == 2 })
		a.set(func(context.Context, runner.Request, runner.Calls) (runner.Reply, error) {
			n.Conn.Faults.DropWrite(events.StreamCursor, f.Subjects.Cursor("dev", events.Inbox), 1000) // the settle
			return runner.Reply{JSON: []byte(`{}`)}, nil
		})
		send(t, f, "e1")
		f.Until(func() bool { _, ok := completed(t, f, "e1"); return ok })
		n.Kill()
		again := boot(t, f, "a", a)
		a.set(nil)
		f.Until(func() bool { return again.Up() != nil && again.Up().Host().Ready() == nil })
		again.Conn.Faults.Deafen(true) // it knows the company, and no more from here on
		f.Until(func() bool { return len(again.Held()) == 2 })
		f.Advance(time.Minute)
		again.Conn.Faults.Deafen(false)
		if got := a.ids(); !slices.Equal(got, []string{"e1"}) {
			t.Errorf("ran %q", got)
		}
		if got := skips(f); !slices.Equal(got, []string{"e1 already_completed"}) {
			t.Errorf("skipped %q", got)
		}
	})
}

// TestCase9CutOffMidTurn proves at a whole node that a holder cut off from the
// broker starts its last turn within a heartbeat of the sending of its last good
// renewal and makes its last call within the TTL, that the turn in flight is
// ended then, and that the successor runs what was not completed (A1, A3, F2, F5).
func TestCase9CutOffMidTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := fleetOfNodes(t)
		a := &agent{}
		n := boot(t, f, "a", a)
		f.Until(func() bool { return len(n.Held()) == 2 })
		var lastCall time.Time
		ended := make(chan time.Time, 1)
		a.set(func(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
			for ctx.Err() == nil {
				if _, err := calls.Call(ctx, "1", tool.NameSeatStatus, json.RawMessage(`{"seat":"ops"}`)); err != nil {
					break
				}
				lastCall = time.Now()
				if _, err := (runner.Echo{Delay: 10 * time.Millisecond}).Run(ctx, runner.Request{}, nil); err != nil {
					break
				}
			}
			ended <- time.Now()
			return runner.Reply{}, runner.ErrFenced
		})
		send(t, f, "e1", "e2")
		f.Advance(time.Minute)
		msg, err := f.Conn.Stream(events.StreamFleet).Last(t.Context(), f.Subjects.Family(events.SeatLease("dev")))
		if err != nil {
			t.Fatal(err)
		}
		n.Conn.Faults.CutOff(true)
		stopped := <-ended
		if late := lastCall.Sub(msg.At.Add(deskTTL)); late > 0 || late < -time.Second {
			t.Errorf("the last call came %v after the bought time was over", late)
		}
		if late := stopped.Sub(msg.At.Add(deskTTL)); late > 20*time.Millisecond {
			t.Errorf("the turn ended %v after the bought time was over", late)
		}
		next := &agent{}
		b := boot(t, f, "b", next)
		f.Until(func() bool { return len(b.Held()) == 2 })
		f.Advance(time.Second)
		if got := next.ids(); !slices.Equal(got, []string{"e1", "e2"}) {
			t.Errorf("the successor ran %q", got)
		}
		if got := a.ids(); !slices.Equal(got, []string{"e1"}) {
			t.Errorf("the holder ran %q", got)
		}
		if f.Advance(time.Minute); n.Log.Count("seat_release_unproven") > 0 {
			t.Errorf("the cut made the seat undead:\n%s", n.Log)
		}
	})
}
