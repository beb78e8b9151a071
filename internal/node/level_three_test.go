package node_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/internal/turn"
)

func levelThreeFleet(t *testing.T) *seattest.Fleet {
	t.Helper()
	f := levelOneFleet(t)
	if _, err := f.Op.Upgrade(t.Context(), level.Three); err != nil {
		t.Fatal(err)
	}
	return f
}

// callerOf calls the tool of its name in each turn.
type callerOf string

func (name callerOf) Run(ctx context.Context, _ turn.Request, calls turn.Calls) (turn.Reply, error) {
	result, err := calls.Call(ctx, "1", string(name), []byte(`{}`))
	return turn.Reply{JSON: result}, err
}

func TestAGivenToolNeedsNoUpgrade(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := levelThreeFleet(t)
		var called atomic.Bool
		stock := tool.New("stock", "Counts.", false, func(context.Context, tool.Call, struct{}) (any, error) {
			called.Store(true)
			return 7, nil
		})
		a := boot(t, f, "a", nil, func(g *node.Given) {
			g.Tools, g.Runner = []tool.Tool{stock}, func(company.Role) turn.Runner { return callerOf("stock") }
		})
		if err := post(t.Context(), f.Op, "x", "m-1"); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, time.Minute, "the tool is called", called.Load)
		a.wantLevels(t, "", "{3 [{6}]}")
	})
}

func TestAnAllowanceNeedsLevelFour(t *testing.T) {
	t.Parallel()
	const doc = "company: {name: Acme}\nroles: [{handle: x, runner: {echo: {}}, allowance: {anonymous: 50%}}]"
	synctest.Test(t, func(t *testing.T) {
		a := boot(t, levelThreeFleet(t), "a", nil, nil)
		apply := func() error {
			_, err := a.Operator().Apply(t.Context(), graph.Act{Actor: "ops", Reason: "test"}, doc, nil, false)
			return err
		}
		if err := apply(); !errcode.Is(err, errcode.NeedsUpgrade) {
			t.Fatalf("at level 3: %v", err)
		}
		if err := a.upgradeFleet(t); err != nil {
			t.Fatal(err)
		}
		if err := apply(); err != nil {
			t.Errorf("after the upgrade: %v", err)
		}
	})
}

func TestANodeKeepsTheAppliedRevisionIfAsked(t *testing.T) {
	t.Parallel()
	const file = "company: {name: Acme}\nroles:\n- {handle: x, title: One, runner: {echo: {}}}\n"
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		boot(t, f, "a", []byte(file), nil).apply(t, []byte(file+"- {handle: ada, kind: human}\n"))
		b := boot(t, f, "b", []byte(strings.Replace(file, "One", "Two", 1)), func(g *node.Given) { g.Config.Company.KeepApplied = true })
		if b.logs.Count("company_file_conflicts") != 1 || b.logs.Count("company_changes_dropped") != 0 {
			t.Error("the edited file replaced the revision")
		}
	})
}
