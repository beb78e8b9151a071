package node_test

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/fleet/removed"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/history/backup"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

func (h *hosted) removeNode(t *testing.T, id string) (client.Accepted, error) {
	return h.client(t).Operate(t.Context(), "removeNode", map[string]any{"id": id, "reason": "decommissioned"})
}

func (h *hosted) mustRemoveNode(t *testing.T, id string) (position string) {
	t.Helper()
	done, err := h.removeNode(t, id)
	if err != nil {
		t.Fatal(err)
	}

	return done.Position
}

// wantNodeStates checks the fleet's nodes, written as "[{a READY} {b LAPSED}]".
func (h *hosted) wantNodeStates(t *testing.T, arguments, want string) {
	t.Helper()
	synctest.Wait()
	got, err := client.Ask[struct {
		Fleet struct{ Nodes []struct{ ID, State string } }
	}](t.Context(), h.client(t), `{ fleet`+arguments+` { nodes { id state } } }`, nil)
	if err != nil || fmt.Sprint(got.Fleet.Nodes) != want {
		t.Errorf("the nodes are %v (%v), want %s", got.Fleet.Nodes, err, want)
	}
}

// startDoomed starts a node that need not end well.
func startDoomed(t *testing.T, f *seattest.Fleet, id string, doc []byte) *nodetest.Node {
	n := nodetest.Start(t.Context(), f, id, func(_ *nodetest.Node, g *node.Given) { g.Company = document(doc) })
	t.Cleanup(func() { _ = n.Stop() })

	return n
}

// wantEndAsRemoved checks that a node ends by itself within that time.
func wantEndAsRemoved(t *testing.T, n *nodetest.Node, within time.Duration) {
	t.Helper()
	select {
	case <-n.Ended():
	case <-time.After(within):
		t.Fatalf("%s still runs:\n%s", n.Self, n.Log)
	}

	err := n.Stop()
	ended, ok := errors.AsType[*exitcode.Error](err)
	if !ok || ended.Code != exitcode.BadConfig || !errors.Is(err, removed.ErrRemoved) {
		t.Fatalf("%s ended with %v", n.Self, err)
	}
	if text := err.Error(); !strings.Contains(text, "decommissioned") || !strings.Contains(text, "another node.id") {
		t.Errorf("%s said: %s", n.Self, text)
	}
}

// withDoomedNode plays on the nodes a and b, which hold two seats each.
func withDoomedNode(t *testing.T, play func(t *testing.T, f *seattest.Fleet, a *hosted, b *nodetest.Node)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := boot(t, f, "a", fleettest.Echoes(4, ""), nil)
		b := startDoomed(t, f, "b", nil)
		f.Until(func() bool { return a.held() == 2 && len(b.Held()) == 2 })
		f.Advance(f.TTL / 9)
		if err := a.upgradeFleet(t); err != nil {
			t.Fatal(err)
		}

		play(t, f, a, b)
	})
}

func TestRemovedNodeHandsOverAndStaysOut(t *testing.T) {
	withDoomedNode(t, func(t *testing.T, f *seattest.Fleet, a *hosted, b *nodetest.Node) {
		if dry, err := a.client(t).Would(t.Context(), "removeNode", map[string]any{"id": "b", "reason": "r"}); err != nil || !strings.Contains(dry.Would, "refuse node b") {
			t.Fatalf("dry run: %+v, %v", dry, err)
		}
		if err := removed.Check(t.Context(), f.Conn, "b"); err != nil {
			t.Fatalf("after the dry run: %v", err)
		}

		a.mustRemoveNode(t, "b")
		wantEndAsRemoved(t, b, f.TTL/3)
		if took := f.Until(func() bool { return a.held() == 4 }); took > f.TTL/3 {
			t.Errorf("the seats moved only after %v, as if they had lapsed", took)
		}
		a.mustRemoveNode(t, "b")

		// Its machine comes back with a company file that the fleet has never had.
		back := startDoomed(t, f, "b", fleettest.Echoes(1, ""))
		wantEndAsRemoved(t, back, time.Second)
		for _, r := range f.History(events.StreamFleet) {
			if r.Meta.Source == back.Self {
				t.Errorf("the refused process wrote %s", events.Name(r.Event))
			}
		}
	})
}

func TestRemovedNodeEndsAfterFaults(t *testing.T) {
	t.Run("it was cut off", func(t *testing.T) {
		withDoomedNode(t, func(t *testing.T, f *seattest.Fleet, a *hosted, b *nodetest.Node) {
			b.Conn.Faults.CutOff(true)
			a.mustRemoveNode(t, "b")
			f.Advance(3 * f.TTL)
			b.Conn.Faults.CutOff(false)
			wantEndAsRemoved(t, b, f.TTL)
		})
	})
	t.Run("its view stalls", func(t *testing.T) {
		withDoomedNode(t, func(t *testing.T, f *seattest.Fleet, a *hosted, b *nodetest.Node) {
			b.Conn.Faults.Deafen(true)
			a.mustRemoveNode(t, "b")
			f.Advance(2 * f.TTL)
			a.wantNodeStates(t, "", "[{a READY} {b READY}]") // the operator sees that it still runs

			b.Conn.Faults.Deafen(false)
			wantEndAsRemoved(t, b, f.TTL)
		})
	})
	t.Run("its start races with the removal", func(t *testing.T) {
		withDoomedNode(t, func(t *testing.T, f *seattest.Fleet, a *hosted, b *nodetest.Node) {
			_ = b.Stop()
			again := nodetest.Start(t.Context(), f, "b", func(n *nodetest.Node, _ *node.Given) { n.Conn.Faults.Delay(100 * time.Millisecond) })
			t.Cleanup(func() { _ = again.Stop() })
			f.Advance(250 * time.Millisecond)
			if again.Up() != nil {
				t.Fatal("the start was over before the removal")
			}
			a.mustRemoveNode(t, "b")
			wantEndAsRemoved(t, again, f.TTL/2)
		})
	})
}

func TestRemovedNodeIsNotMissed(t *testing.T) {
	withDoomedNode(t, func(t *testing.T, f *seattest.Fleet, a *hosted, b *nodetest.Node) {
		b.Kill()
		f.Advance(2 * f.TTL)
		a.wantNodeStates(t, "", "[{a READY} {b LAPSED}]")

		alarms := fleetstate.Cell[alarm.State]{Broker: f.Conn, Name: "alarms"}
		failure := func(node string) alarm.Failure {
			return alarm.Failure{Key: alarm.Key{Kind: health.Disk, Node: node}, Last: time.Now()}
		}
		if err := alarms.Swap(t.Context(), alarm.State{Failures: []alarm.Failure{failure("b"), failure("c")}}, 0); err != nil {
			t.Fatal(err)
		}

		position := a.mustRemoveNode(t, "b")
		a.mustRemoveNode(t, "b") // the first one counts
		a.wantNodeStates(t, "", "[{a READY}]")
		a.wantNodeStates(t, `(at: {position: "`+position+`"})`, "[{a READY}]")
		at, _ := strconv.Atoi(position)
		a.wantNodeStates(t, fmt.Sprintf(`(at: {position: "%d"})`, at-1), "[{a READY} {b LAPSED}]")

		f.Advance(2 * alarm.Interval)
		if state, _, err := alarms.Load(t.Context()); err != nil || len(state.Failures) != 1 || state.Failures[0].Node != "c" {
			t.Errorf("the alarms are %+v, %v", state.Failures, err)
		}

		// A new node builds its view from the event log.
		c := boot(t, f, "c", nil, nil)
		f.Advance(2 * f.TTL)
		c.wantNodeStates(t, "", "[{a READY} {c READY}]")
	})
}

// For one TTL after its start, a node cannot prove that another is dead. Of a removed one it needs no proof.
func TestNewNodeDoesNotCountOnARemovedOne(t *testing.T) {
	withDoomedNode(t, func(t *testing.T, f *seattest.Fleet, a *hosted, b *nodetest.Node) {
		b.Kill()
		f.Advance(2 * f.TTL)
		a.mustRemoveNode(t, "b")

		c := boot(t, f, "c", nil, nil)
		f.Advance(f.TTL / 2)
		c.wantNodeStates(t, "", "[{a READY} {c READY}]")

		c.stop()
		if c.logs.Count("to=a:") == 0 || c.logs.Count("to=b:") > 0 {
			t.Error("it has not offered its seats to a alone")
		}
	})
}

func TestRemovalSurvivesARestore(t *testing.T) {
	withDoomedNode(t, func(t *testing.T, f *seattest.Fleet, a *hosted, b *nodetest.Node) {
		a.mustRemoveNode(t, "b")
		wantEndAsRemoved(t, b, f.TTL)
		var file bytes.Buffer
		if err := a.Backup(t.Context(), &file, "ops"); err != nil {
			t.Fatal(err)
		}

		verified, err := backup.Verify(bytes.NewReader(file.Bytes()))
		if err != nil {
			t.Fatal(err)
		}
		plan, err := verified.Plan(seattest.Prefix, "ops", 0, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		restored := newFleet(t)
		if err := plan.Load(t.Context(), &file, restored.Conn, ""); err != nil {
			t.Fatal(err)
		}

		wantEndAsRemoved(t, startDoomed(t, restored, "b", nil), time.Second)
	})
}

func TestAlertOfALostNodeEndsWithItsRemoval(t *testing.T) {
	inAlarmedShop(t, "", "", func(t *testing.T, s *alarmedShop) {
		a := s.start("a")
		s.within(time.Minute)
		b := s.start("b")
		s.within(time.Minute)

		a.twin.Kill()
		s.within(3*time.Minute, "Alert: lost node Lost nodes: a.")
		b.mustRemoveNode(t, "a")
		s.within(8*time.Minute, "Resolved: lost node")
	})
}

func TestNodeRemovalRefusals(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := twoSeatFleet(t)
		a := boot(t, f, "a", nil, nil)
		awaitShares(t, time.Minute, []*hosted{a, boot(t, f, "node-b", nil, nil)}, 1, 1)
		refused := func(id string, code errcode.Code, words string) {
			t.Helper()
			if _, err := a.removeNode(t, id); !errcode.Is(err, code) || !strings.Contains(err.Error(), words) {
				t.Errorf("remove %s: %v, want %s", id, err, code)
			}
		}

		refused("nodeb", errcode.UnknownNode, "node-b")
		refused("a", errcode.OwnNode, "--addr")

		if written := f.History(events.StreamFleet, f.Subjects.Removal("*")); len(written) > 0 {
			t.Errorf("a refusal wrote %+v", written)
		}
	})
}
