package node_test

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

func twoSeatFleet(t *testing.T) *seattest.Fleet {
	t.Helper()
	f := newFleet(t)
	if err := nodetest.Apply(t.Context(), f, events.RosterSeat{Handle: "x"}, events.RosterSeat{Handle: "y"}); err != nil {
		t.Fatal(err)
	}
	return f
}

// wantLevels checks the fleet's level and its nodes', written as "{1 [{6} {1}]}".
func (h *hosted) wantLevels(t *testing.T, arguments, want string) {
	t.Helper()
	synctest.Wait()
	got, err := client.Ask[struct {
		Fleet struct {
			Level int
			Nodes []struct{ Level int }
		}
	}](t.Context(), h.client(t), `{ fleet`+arguments+` { level nodes { level } } }`, nil)
	if err != nil || fmt.Sprint(got.Fleet) != want {
		t.Errorf("levels are %v (%v), want %s", got.Fleet, err, want)
	}
}

func (h *hosted) upgradeFleet(t *testing.T) error {
	_, err := h.client(t).Operate(t.Context(), "upgradeFleet", map[string]any{"reason": "test"})
	return err
}

// claimAsOlder claims a lease in the name of a process of an older build, which does nothing else.
func claimAsOlder(t *testing.T, f *seattest.Fleet, l events.Lease, facts *events.NodeFacts) (*commands.Shell, commands.Tenure) {
	t.Helper()
	shell := fleettest.Outsider(leveltest.Unleveled(f.Conn))
	held, err := shell.Claim(t.Context(), l, commands.Claim{TTL: f.TTL, Protocol: seat.Protocol, Node: facts}, func(uint64) (time.Duration, bool) { return 0, false })
	if err != nil {
		t.Fatal(err)
	}
	return shell, held
}

// A tenure that left nothing in MEMORIES is a reason for alarm only if its build kept memories.
func TestNoMemoryAlarmAfterTheFirstRelease(t *testing.T) {
	t.Parallel()
	for keptMemories, alarms := range map[bool]int{false: 0, true: 1} {
		synctest.Test(t, func(t *testing.T) {
			f := twoSeatFleet(t)
			claimAsOlder(t, f, events.NodeLease("op"), &events.NodeFacts{Answers: keptMemories})
			old, held := claimAsOlder(t, f, events.SeatLease("x"), nil)
			if err := old.Established(t.Context(), held); err != nil {
				t.Fatal(err)
			}
			a := boot(t, f, "a", nil, nil)
			f.Until(func() bool { return a.held() == 2 })
			if got := a.logs.Count("memory_stream_swapped"); got != alarms {
				t.Errorf("%d alarms, want %d", got, alarms)
			}
		})
	}
}

// A node that hosts a replica outlasts the takeover of its seats, which may be reading from that replica.
func TestReplicaStopsAfterItsSuccessorServes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := twoSeatFleet(t)
		a := boot(t, f, "a", nil, func(g *node.Given) {
			g.Config.Stream.Cluster.Name, g.Config.Stream.Cluster.Routes = "acme", []string{"a", "b", "c"}
		})
		b := boot(t, f, "b", nil, nil)
		awaitShares(t, time.Minute, []*hosted{a, b}, 1, 1)
		b.twin.Conn.Faults.Delay(100 * time.Millisecond)
		if a.stop(); b.held() != 2 {
			t.Error("the node stopped while its successor was still taking over")
		}
	})
}
