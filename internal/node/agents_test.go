package node_test

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
)

// TestAgentsAreKnown: whatever agent a company document can name, a node can run.
func TestAgentsAreKnown(t *testing.T) {
	t.Parallel()
	if names := slices.Sorted(maps.Keys(program.CLIKinds)); !slices.Equal(names, company.Agents) {
		t.Errorf("a company can name %q, and nodes run %q", company.Agents, names)
	}
}

// looker is an agent that replies with what it is told of the store's seat.
type looker struct{}

func (looker) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner.
func (looker) Run(ctx context.Context, _ runner.Request, calls runner.Calls) (runner.Reply, error) {
	value, err := calls.Call(ctx, "1", "seat_status", json.RawMessage(`{"seat":"store"}`))
	return runner.Reply{JSON: value}, err
}

func TestReportedLiveness(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		judged         events.Liveness
		here, answered bool
		want           events.Liveness
	}{
		"a renewal that is newer than the log clock": {events.LivenessUnknown, true, true, events.Live},
		"the same while the leader is silent":        {events.LivenessUnknown, true, false, events.LivenessUnknown},
		"the same on a node without its presence":    {events.LivenessUnknown, false, true, events.LivenessUnknown},
		"an old renewal":                     {events.Lapsed, true, true, events.Lapsed},
		"the same on a node that is cut off": {events.Lapsed, false, false, events.LivenessUnknown},
		"a recent renewal":                   {events.Live, false, false, events.Live},
	} {
		if got := node.ReportedLiveness(c.judged, c.here, c.answered); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

// TestSeatStatusOfADeadHolder: agents are not told that a node holds a seat when that node has died.
func TestSeatStatusOfADeadHolder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		start := func(id string) *hosted {
			return boot(t, f, id, []byte(shopDoc), func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return looker{} } })
		}
		a := start("a")
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		b := start("b")
		awaitShares(t, time.Minute, []*hosted{a, b}, 1, 2)
		f.Advance(f.Conn.LeaseTTL()) // a has seen b's presence
		mailTo(t, f, "sales", "e1")
		if got := string(awaitDone(t, f, "sales", "e1").Reply); got != `{"seat":"store","state":"HELD","holder":"b","epoch":1}` {
			t.Errorf("while it lives: %s", got)
		}
		b.twin.Kill()
		<-b.twin.Ended()
		f.Advance(3 * f.Conn.LeaseTTL())
		mailTo(t, f, "sales", "e2")
		if got := string(awaitDone(t, f, "sales", "e2").Reply); got != `{"seat":"store","state":"UNOWNED"}` {
			t.Errorf("after its death: %s", got)
		}
	})
}
