package node_test

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// cutMail has a seat read mail, kills its node, and leaves MAIL without its end.
func cutMail(t *testing.T) *seattest.Fleet {
	t.Helper()
	f := newFleet(t)
	a := startDoomed(t, f, "a", fleettest.Echoes(1, ""))
	f.Until(func() bool { return len(a.Held()) == 1 })

	before, err := f.Conn.Stream(events.StreamMail).Info(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	sendToFirstSeat(t, f)

	f.Advance(time.Minute)
	a.Kill()
	f.Conn.Restore(events.StreamMail, before.Last)
	f.Advance(2 * f.TTL)

	return f
}

func TestNodeThatHasLostMailDoesNotGoOn(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change        func(*node.Given)
		least, within time.Duration // how long it runs; within is 0 if it goes on
	}{
		"a single server":      {func(*node.Given) {}, 0, time.Second},
		"three servers":        {func(g *node.Given) { g.Config.Stream.Replicas = 3 }, time.Minute, 3 * time.Minute},
		"a node without seats": {func(g *node.Given) { g.Config.Node.Roles = []string{"api", "data"} }, time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := cutMail(t)
				n := nodetest.Start(t.Context(), f, "a", func(_ *nodetest.Node, g *node.Given) { c.change(g) })
				began := time.Now()
				select {
				case <-n.Ended():
				case <-time.After(time.Hour):
				}

				ran := time.Since(began)
				err := n.Stop()
				if ran < c.least || (c.within > 0 && ran > c.within) {
					t.Fatalf("it ran for %v, and ended with %v:\n%s", ran, err, n.Log)
				}
				if c.least == 0 && n.Up() != nil {
					t.Error("it has begun to serve, and so may have accepted mail")
				}
				if c.within == 0 {
					return
				}
				if !errors.Is(err, events.ErrSwapped) || exitcode.CodeOf(err) != exitcode.BadConfig || !strings.Contains(err.Error(), "tenure backup restore") {
					t.Errorf("it ended with code %d: %v", exitcode.CodeOf(err), err)
				}
			})
		})
	}
}

func TestNodeStopsWhenMailIsLostUnderIt(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := startDoomed(t, f, "a", fleettest.Echoes(1, ""))
		f.Until(func() bool { return len(a.Held()) == 1 })
		f.Advance(time.Second)

		f.Conn.Recreate(events.StreamMail)
		sendToFirstSeat(t, f)
		select {
		case <-a.Ended():
		case <-time.After(f.TTL):
		}
		if err := a.Stop(); !errors.Is(err, events.ErrSwapped) || exitcode.CodeOf(err) != exitcode.BadConfig {
			t.Errorf("it ended with code %d: %v", exitcode.CodeOf(err), err)
		}
	})
}

func TestRemovedSeatsLostMailStopsNoNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := cutMail(t)
		if err := nodetest.Apply(t.Context(), f, events.RosterSeat{Handle: "other"}); err != nil {
			t.Fatal(err)
		}
		a := nodetest.Start(t.Context(), f, "a", func(*nodetest.Node, *node.Given) {})
		f.Until(func() bool { return len(a.Held()) == 1 })

		retire := operation.RetireMailbox{Handle: "s000", Now: true}
		if _, err := a.Up().Operator().Operate(t.Context(), operation.Act{Actor: "ops", Reason: "lost"}, retire); err != nil {
			t.Error(err)
		}

		f.Advance(10 * time.Minute)
		if err := a.Stop(); err != nil {
			t.Errorf("it ended with code %d: %v", exitcode.CodeOf(err), err)
		}
	})
}

func sendToFirstSeat(t *testing.T, f *seattest.Fleet) {
	t.Helper()
	for range 3 {
		w := events.Write{Subject: f.Conn.Subjects().Mail("s000", events.Inbox), Data: []byte("{}")}
		if _, err := f.Conn.Stream(events.StreamMail).Append(t.Context(), w); err != nil {
			t.Fatal(err)
		}
	}
}
