package node_test

import (
	"context"
	"encoding/json"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/bus"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// acts counts what operators did, by the log.
func acts(t *testing.T, store broker.Store) (n int) {
	t.Helper()
	for _, r := range fleettest.History(t, store, events.StreamFleet) {
		if r.Meta.Actor != "" {
			n++
		}
	}
	return n
}

// TestDryRuns: a dry run says what the act would do, or refuses as the act does, from the
// node that holds the seat and from another, and changes nothing.
func TestDryRuns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := boot(t, f, "a", fleettest.Echoes(2, ""), nil)
		b := boot(t, f, "b", nil, nil)
		awaitShares(t, 30*time.Second, []*hosted{a, b}, 1, 1)
		seat := a.Host().Held()[0]
		before := acts(t, a.Store)
		for _, n := range []*hosted{a, b} {
			ask := func(dry bool, op operation.Operation) (graph.Done, error) {
				return n.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "x", DryRun: dry}, op)
			}
			for _, c := range []struct {
				op   operation.Operation
				want string
			}{
				{operation.DrainNode{Node: "a", Deadline: time.Minute}, "cordon a and give up 1 seat"},
				{operation.CordonNode{Node: "a", On: true}, "make a claim nothing more, and keep the seats it has: 1 seat"},
				{operation.CordonNode{Node: "a"}, "let a claim seats again; it has 1 seat"},
				{operation.ReleaseSeat{Handle: seat}, seat + ": release it from a (epoch "},
				{operation.FenceSeat{Handle: seat}, seat + ": fence a (epoch "},
				{operation.PauseSeat{Handle: seat}, seat + ": hold its mail"},
				{operation.ResumeSeat{Handle: seat}, seat + ": change nothing"},
			} {
				if done, err := ask(true, c.op); err != nil || !strings.HasPrefix(done.Would, c.want) {
					t.Errorf("%+v: it would %q (%v), want %q", c.op, done.Would, err, c.want)
				}
			}
			for _, op := range []operation.Operation{
				operation.MoveSeat{Handle: seat, To: "a"}, operation.MoveSeat{Handle: seat, To: "b"}, operation.MoveSeat{Handle: seat, To: "c"},
				operation.ReleaseSeat{Handle: "nobody"}, operation.FenceSeat{Handle: "nobody"}, operation.PauseSeat{Handle: "nobody"},
				operation.DrainNode{Node: "c", Deadline: time.Minute}, operation.RetireMailbox{Handle: seat, Now: true},
				operation.ReplayParked{Handle: seat}, operation.DropParked{Handle: seat, Positions: []uint64{7}},
				operation.DropWaiting{Handle: seat, Positions: []uint64{7}},
			} {
				_, would := ask(true, op)
				_, does := ask(false, op)
				if errcode.Of(does) == nil || errcode.Of(would) == nil || *errcode.Of(would) != *errcode.Of(does) {
					t.Errorf("%+v: refused with %v, and a dry run with %v", op, does, would)
				}
			}
		}
		if after := acts(t, a.Store); after != before {
			t.Errorf("the log has %d acts of operators more", after-before)
		}
		if epoch, err := a.Host().MayStart(seat); err != nil || epoch != 1 {
			t.Errorf("afterwards the seat has tenure %d, %v", epoch, err)
		}
	})
}

// answersAs answers what a asks that node, until stop is called.
func answersAs(t *testing.T, f *seattest.Fleet, a *hosted, self events.Incarnation, handle func(*bus.Bus)) (stop func()) {
	t.Helper()
	operator, err := bus.New(bus.Config{Over: f.Conn.Peer(), Prefix: seattest.Prefix, Self: self, Moments: a.LogClock()})
	if err != nil {
		t.Fatal(err)
	}
	handle(operator)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- operator.Run(ctx) }()
	<-operator.Running()
	return func() { cancel(); <-ended }
}

// TestDryRunOfAnOlderHolder: a holder whose build has no dry runs does not take the
// question for the act.
func TestDryRunOfAnOlderHolder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := boot(t, f, "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{a}, 1)
		const old = events.Incarnation("old:0000000b")
		if err := a.Host().Cordon(t.Context(), true); err != nil {
			t.Fatal(err)
		}
		seat := a.Host().Held()[0]
		if err := a.Host().GiveBack(t.Context(), seat, 0); err != nil {
			t.Fatal(err)
		}
		older := commands.New(broker.NewLog(a.Store), a.Store.Subjects(), old)
		fleettest.Eventually(t, 30*time.Second, "the older node has the seat", func() bool {
			_, err := older.Claim(t.Context(), events.SeatLease(seat), commands.Claim{TTL: a.Store.LeaseTTL(), Protocol: 4},
				func(uint64) (time.Duration, bool) { return 0, false })
			return err == nil
		})
		var acted atomic.Int64
		defer answersAs(t, f, a, old, func(operator *bus.Bus) {
			for _, act := range []string{"seat-move", "seat-release"} {
				operator.Handle(act, func(context.Context, bus.Request) (json.RawMessage, error) {
					acted.Add(1)
					return json.RawMessage(`{"position":1}`), nil
				})
			}
		})()
		release := func(dry bool) error {
			_, err := a.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "x", DryRun: dry}, operation.ReleaseSeat{Handle: seat})
			return err
		}
		if err := release(true); !errcode.Is(err, errcode.UnknownCommand) || acted.Load() != 0 {
			t.Errorf("a dry run: %v; it acted %d times", err, acted.Load())
		}
		if err := release(false); err != nil || acted.Load() != 1 {
			t.Errorf("the act itself: %v; it acted %d times", err, acted.Load())
		}
	})
}
