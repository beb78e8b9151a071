package node_test

import (
	"bytes"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

var levelTwoCompany = []byte(`company: {name: Acme, timezone: UTC}
roles: [{handle: x, runner: {echo: {}}}, {handle: y, runner: {echo: {}}}]`)

func olderBuild(g *node.Given) { g.Store = leveltest.Older(g.Store) }

func levelOneFleet(t *testing.T) *seattest.Fleet {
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

func TestFleetUpgrade(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, f := t.Context(), levelOneFleet(t)
		a, old := boot(t, f, "a", levelTwoCompany, nil), boot(t, f, "old", nil, olderBuild)
		awaitShares(t, time.Minute, []*hosted{a, old}, 1, 1)
		a.wantLevels(t, "", "{1 [{6} {1}]}")
		if a.logs.Count("company_file_needs_upgrade.*company.timezone.*tenure fleet upgrade") != 1 {
			t.Error("the start did not say why its file was not applied")
		}
		for _, dry := range []bool{true, false} {
			by := graph.Act{Actor: "ops", Reason: "test", DryRun: dry}
			if _, err := a.Operator().Apply(ctx, by, string(levelTwoCompany), nil, dry); !errcode.Is(err, errcode.NeedsUpgrade) {
				t.Errorf("apply (dry run: %v): %v", dry, err)
			}
			if _, err := a.Operator().Operate(ctx, by, graph.UpgradeFleet{}); !errcode.Is(err, errcode.OlderNode) || !strings.Contains(err.Error(), "by old:") {
				t.Errorf("upgrade (dry run: %v): %v", dry, err)
			}
		}
		if status, _, err := a.client(t).Get(ctx, "/events"); status != http.StatusOK {
			t.Errorf("export at level 1: %d, %v", status, err)
		}
		old.stop()
		if dry, err := a.client(t).Would(ctx, "upgradeFleet", map[string]any{}); err != nil || !strings.Contains(dry.Would, "from 1 to 6") {
			t.Errorf("dry run: %+v, %v", dry, err)
		}
		a.wantLevels(t, "", "{1 [{6}]}")
		for range 2 {
			if err := a.upgradeFleet(t); err != nil {
				t.Fatal(err)
			}
		}
		a.apply(t, levelTwoCompany)
		a.apply(t, fleettest.Echoes(2, ""))
		a.wantLevels(t, "", "{6 [{6}]}")

		history := f.History(events.StreamFleet, f.Subjects.Company())
		if len(history) != 4 {
			t.Fatalf("%d revisions, want 4", len(history))
		}
		before, after := history[0].Event.(events.CompanyApplied), history[1].Event.(events.CompanyApplied)
		if !bytes.Equal(before.Document, after.Document) || after.Revision != 2 || after.Level != 6 || history[1].Meta.Reason != "test" {
			t.Errorf("the upgrade wrote %+v", history[1])
		}
		a.wantLevels(t, fmt.Sprintf(`(at: {position: "%d"})`, history[1].Seq-1), "{1 [{6}]}")
	})
}

// claimAsOlder claims a lease in the name of a process of an older build, which does nothing else.
func claimAsOlder(t *testing.T, f *seattest.Fleet, l events.Lease, facts *events.NodeFacts) (*commands.Shell, commands.Tenure) {
	t.Helper()
	shell := fleettest.Outsider(leveltest.Older(f.Conn))
	held, err := shell.Claim(t.Context(), l, commands.Claim{TTL: f.TTL, Protocol: seat.Protocol, Node: facts}, func(uint64) (time.Duration, bool) { return 0, false })
	if err != nil {
		t.Fatal(err)
	}
	return shell, held
}

// A seat of an older build blocks the upgrade until it lapses. If its holder wakes afterwards, it is fenced.
func TestUpgradeFencesALeaseThatComesBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := levelOneFleet(t)
		old, held := claimAsOlder(t, f, events.SeatLease("x"), nil)
		a := boot(t, f, "a", nil, func(g *node.Given) { g.Config.Node.Roles = []string{"api"} })
		if err := a.upgradeFleet(t); !errcode.Is(err, errcode.OlderNode) {
			t.Fatalf("got %v, want OLDER_NODE", err)
		}
		f.Advance(2 * f.TTL)
		if err := a.upgradeFleet(t); err != nil {
			t.Fatal(err)
		}
		for _, fenced := range []bool{false, true} {
			f.Advance(f.TTL / 2)
			if got := old.Renew(t.Context(), []commands.Tenure{held})[0]; got.Refused() != fenced {
				t.Fatalf("renewal: %v, want refused = %v", got.Err, fenced)
			}
		}
	})
}

func TestFirstRevisionTakesTheLowestLevel(t *testing.T) {
	t.Parallel()
	for _, atStart := range []bool{true, false} {
		for older, want := range map[bool]string{false: "{6 [{6}]}", true: "{1 [{6} {1}]}"} {
			synctest.Test(t, func(t *testing.T) {
				f, doc := newFleet(t), fleettest.Echoes(1, "")
				if older {
					claimAsOlder(t, f, events.NodeLease("op"), nil)
				}
				if atStart {
					boot(t, f, "a", doc, nil).wantLevels(t, "", want)
					return
				}
				a := boot(t, f, "a", nil, nil)
				if err := a.upgradeFleet(t); !errcode.Is(err, errcode.NoCompany) {
					t.Errorf("got %v, want NO_COMPANY", err)
				}
				if _, err := a.Operator().Apply(t.Context(), graph.Act{}, string(doc), nil, false); err != nil {
					t.Fatal(err)
				}
				a.wantLevels(t, "", want)
			})
		}
	}
}

// A tenure that left nothing in MEMORIES is a reason for alarm only if its build kept memories.
func TestNoMemoryAlarmAfterTheFirstRelease(t *testing.T) {
	t.Parallel()
	for keptMemories, alarms := range map[bool]int{false: 0, true: 1} {
		synctest.Test(t, func(t *testing.T) {
			f := levelOneFleet(t)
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
		f := levelOneFleet(t)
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

func TestStartCreatesMissingStreams(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, f := t.Context(), levelOneFleet(t)
		a := boot(t, f, "a", nil, nil)
		err := a.client(t).Follow(ctx, "USAGE", 0, func(events.Message) error { return nil })
		if !strings.Contains(fmt.Sprint(err), "NEEDS_UPGRADE") {
			t.Errorf("USAGE at level 1: %v", err)
		}
		a.stop()
		if _, err := f.Op.Upgrade(ctx, 2); err != nil { // the shell alone creates no stream
			t.Fatal(err)
		}
		if _, body, err := boot(t, f, "a", nil, nil).client(t).Get(ctx, "/events"); !strings.Contains(string(body), `"stream":"USAGE"`) {
			t.Errorf("the export at level 2 lacks USAGE: %.300s, %v", body, err)
		}
	})
}
