package node_test

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// callerOf calls the tool of its name in each turn.
type callerOf string

func (callerOf) Traits() runner.Traits { return runner.Traits{} }

func (name callerOf) Run(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
	result, err := calls.Call(ctx, "1", string(name), []byte(`{}`))
	return runner.Reply{JSON: result}, err
}

func TestASeatCallsAGivenTool(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := twoSeatFleet(t)
		var called atomic.Bool
		stock := tool.New("stock", "Counts.", false, func(context.Context, tool.Call, struct{}) (any, error) {
			called.Store(true)
			return 7, nil
		})
		boot(t, f, "a", nil, func(g *node.Given) {
			g.Tools = []tool.Tool{stock}
			g.Runner = func(company.Role) runner.Runner { return callerOf("stock") }
		})
		if err := post(t.Context(), f.Op, "x", "m-1"); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, time.Minute, "the tool is called", called.Load)
	})
}

func TestANodeKeepsTheAppliedRevision(t *testing.T) {
	t.Parallel()
	const file = "company: {name: Acme}\nroles:\n- {handle: x, title: One, runner: {echo: {}}}\n"
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		boot(t, f, "a", []byte(file), nil).apply(t, []byte(file+"- {handle: ada, kind: human}\n"))
		b := boot(t, f, "b", []byte(strings.Replace(file, "One", "Two", 1)), nil)
		if b.logs.Count("company_file_conflicts") != 1 || b.logs.Count("company_changes_dropped") != 0 {
			t.Error("the edited file replaced the revision")
		}
	})
}
