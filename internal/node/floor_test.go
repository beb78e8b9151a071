package node_test

import (
	"bytes"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

// olderFleet has the seats x and y, and is below the floor.
func olderFleet(t *testing.T) *seattest.Fleet {
	t.Helper()
	f := newFleet(t)
	leveltest.Found(t, f.Conn, leveltest.OlderLevel)
	if err := nodetest.Apply(t.Context(), f, events.RosterSeat{Handle: "x"}, events.RosterSeat{Handle: "y"}); err != nil {
		t.Fatal(err)
	}

	return f
}

func olderBuild(g *node.Given) { g.Store = leveltest.Older(g.Store) }

func revisions(f *seattest.Fleet) []events.Recorded {
	return f.History(events.StreamFleet, f.Subjects.Company())
}

func hasEnded(n *nodetest.Node) bool {
	select {
	case <-n.Ended():
		return true
	default:
		return false
	}
}

func TestAStartRaisesEveryOlderLevelToTheFloor(t *testing.T) {
	for from := level.Base; from < level.Floor; from++ {
		inBubble(t, fmt.Sprint(from), func(t *testing.T) {
			f := newFleet(t)
			leveltest.Found(t, f.Conn, from)
			second := startDoomed(t, f, "b", nil)
			a := boot(t, f, "a", nil, nil)
			f.Until(func() bool { return second.Up() != nil })

			history := revisions(f)
			if len(history) != 2 {
				t.Fatalf("two nodes that start at once left %d revisions, want 2", len(history))
			}
			before := history[0].Event.(events.CompanyApplied)
			after := history[1].Event.(events.CompanyApplied)
			if !bytes.Equal(before.Document, after.Document) || after.Level != level.Floor {
				t.Errorf("the start wrote %+v", history[1])
			}

			if err := a.upgradeFleet(t); err != nil {
				t.Error(err)
			}
			a.wantLevels(t, "", fmt.Sprintf("{%d [{%[1]d} {%[1]d}]}", level.Max))
			a.wantLevels(t, fmt.Sprintf(`(at: {position: "%d"})`, history[0].Seq), fmt.Sprintf("{%d []}", from))
		})
	}
}

func TestANodeRefusesToStartBesideOlderOnes(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := olderFleet(t)
		older := []*hosted{boot(t, f, "old1", nil, olderBuild), boot(t, f, "old2", nil, olderBuild)}
		awaitShares(t, time.Minute, older, 1, 1)

		began := time.Now()
		refused := startDoomed(t, f, "a", fleettest.Echoes(3, ""))
		f.Until(func() bool { return hasEnded(refused) })
		err := refused.Stop()
		exit, _ := errors.AsType[*exitcode.Error](err)
		if exit == nil || exit.Code != exitcode.BadConfig || !errcode.Is(err, errcode.OlderNode) {
			t.Fatalf("got %v, want OLDER_NODE and exit code 78", err)
		}
		if !strings.Contains(err.Error(), "old1, old2") || time.Since(began) > f.TTL/2 {
			t.Errorf("after %v: %v", time.Since(began), err)
		}
		for _, r := range f.History(events.StreamFleet) {
			if r.Meta.Source == refused.Self {
				t.Errorf("the refused node wrote %s", events.Name(r.Event))
			}
		}

		// Nodes that have stopped in order cause no wait.
		older[0].stop()
		older[1].stop()
		began = time.Now()
		a := boot(t, f, "a", nil, nil)
		if waited := time.Since(began); waited > time.Second {
			t.Errorf("the start took %v", waited)
		}
		f.Until(func() bool { return a.held() == 2 })
	})
}

// A seat of an older build delays the start until it lapses. If its holder wakes afterwards, it is fenced.
func TestAStartOutwaitsAnOlderLeaseAndFencesItIfItComesBack(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := olderFleet(t)
		old, held := claimAsOlder(t, f, events.SeatLease("x"), nil)

		began := time.Now()
		a := boot(t, f, "a", nil, func(g *node.Given) { g.Config.Node.Roles = []string{"api"} })
		if waited := time.Since(began); waited < f.TTL || waited > 2*f.TTL {
			t.Errorf("the start took %v, want a little more than the TTL", waited)
		}
		if a.logs.Count("older_nodes_awaited") != 1 || a.logs.Count("feature_level_raised") != 1 {
			t.Error("the node did not say why it waited, and what it did then")
		}

		for _, fenced := range []bool{false, true} {
			f.Advance(f.TTL / 2)
			if got := old.Renew(t.Context(), []commands.Tenure{held})[0]; got.Refused() != fenced {
				t.Fatalf("renewal: %v, want refused = %v", got.Err, fenced)
			}
		}
	})
}

// A fleet without a company stores no level, so nothing keeps an older node out.
func TestOlderNodesInAFleetWithoutACompany(t *testing.T) {
	inBubble(t, "one is there first", func(t *testing.T) {
		f := newFleet(t)
		old, held := claimAsOlder(t, f, events.NodeLease("op"), nil)
		refused := startDoomed(t, f, "a", fleettest.Echoes(1, ""))
		f.Advance(f.TTL / 3)
		if got := old.Renew(t.Context(), []commands.Tenure{held})[0]; got.Err != nil {
			t.Fatal(got.Err)
		}

		f.Until(func() bool { return hasEnded(refused) })
		if err := refused.Stop(); !errcode.Is(err, errcode.OlderNode) || len(revisions(f)) > 0 {
			t.Errorf("got %v and %d revisions, want OLDER_NODE and none", err, len(revisions(f)))
		}
	})

	inBubble(t, "one applies the first revision", func(t *testing.T) {
		f := newFleet(t)
		a := startDoomed(t, f, "a", nil)
		f.Until(func() bool { return a.Up() != nil })
		leveltest.Found(t, f.Conn, leveltest.OlderLevel)

		f.Until(func() bool { return hasEnded(a) })
		if err := a.Stop(); !strings.Contains(fmt.Sprint(err), "before "+level.FloorRelease) {
			t.Errorf("the node ended with %v", err)
		}
	})
}

// The revision that raises the level repeats what people have applied. It must not pass for one that a start's file brought.
func TestARaiseHidesNoAppliedChangeFromTheNextStart(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := olderFleet(t)
		a := boot(t, f, "a", fleettest.Echoes(1, ""), nil)
		if a.logs.Count("company_file_conflicts") != 1 {
			t.Error("the file replaced the applied revision")
		}
	})
}
