package node_test

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// absorbed is an agent that calls nothing and works until it is ended.
type absorbed struct{}

func (absorbed) Traits() runner.Traits { return runner.Traits{} }

func (absorbed) Run(ctx context.Context, _ runner.Request, _ runner.Calls) (runner.Reply, error) {
	<-ctx.Done()
	return runner.Reply{}, context.Cause(ctx)
}

// TestF4StopOfASilentNode: while a seat's holder cannot be reached, a stop says that it does not know
// whether a turn runs, never that none does. The holder ends the turn as soon as it reads the log, and
// then the answer is known.
func TestF4StopOfASilentNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		works := func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return absorbed{} } }
		a := boot(t, f, "a", fleettest.Echoes(1, ""), works)
		awaitShares(t, time.Minute, []*hosted{a}, 1)
		b, seat := boot(t, f, "b", nil, works), fleettest.SeatName(0)
		if _, err := f.Op.Send(t.Context(), events.Mail{Handle: seat, Mailbox: events.Inbox, ID: "e1", Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{}`)}); err != nil {
			t.Fatal(err)
		}
		f.Advance(time.Second)

		a.twin.Conn.Faults.CutOff(true)
		ops := b.Deps().Operator
		done, err := ops.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "r"}, operation.PauseSeat{Handle: seat, StopTurn: true})
		if err != nil {
			t.Fatal(err)
		}
		if got := ops.Paused(t.Context(), seat, done.Position); got.State != model.PausedTurnStateUnknown || !strings.Contains(*got.Detail, `node "a"`) {
			t.Errorf("of a node that is cut off it says %+v", got)
		}
		a.twin.Conn.Faults.CutOff(false)
		f.Advance(5 * time.Second)
		if got := ops.Paused(t.Context(), seat, done.Position); got.State != model.PausedTurnStateStopped || got.Mail[0] != "e1" {
			t.Errorf("of a node that is back it says %+v", got)
		}
		if c, _, err := f.Op.Completed(t.Context(), seat, "e1"); err != nil || c.Outcome != events.OutcomeStopped {
			t.Errorf("the turn's mail: %+v, %v", c, err)
		}
	})
}
