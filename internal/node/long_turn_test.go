package node_test

import (
	"context"
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// thorough is an agent that tells another seat about its job, and then works on it for minutes.
type thorough struct{}

const jobTakes = 4 * time.Minute

func (thorough) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner.
func (thorough) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	done := runner.Reply{JSON: json.RawMessage(`"done"`)}
	if req.Events[0].ID != "job" {
		return done, nil
	}
	if _, err := calls.Call(ctx, "1", "send", json.RawMessage(`{"to":"`+fleettest.SeatName(1)+`","data":{}}`)); err != nil {
		return runner.Reply{}, err
	}
	select {
	case <-ctx.Done():
		return runner.Reply{}, context.Cause(ctx)
	case <-time.After(jobTakes):
		return done, nil
	}
}

// TestRunningTurnsEndFirst: whatever an operator does to move a seat, its running turn is done on the node
// where it began, in one attempt. A seat whose drain ends before its turn does stays there (H4).
func TestRunningTurnsEndFirst(t *testing.T) {
	t.Parallel()
	seat := fleettest.SeatName(0)
	drain := func(deadline time.Duration) func(*testing.T, *hosted) {
		return func(t *testing.T, a *hosted) {
			ctx, cancel := context.WithTimeout(t.Context(), deadline)
			defer cancel()
			if err := a.Host().Drain(ctx, "ops@acme.example", nil); (err != nil) != (deadline < jobTakes) {
				t.Errorf("the drain with %v ended with %v", deadline, err)
			}
		}
	}
	for name, c := range map[string]struct {
		act   func(t *testing.T, a *hosted)
		nodes []string
		stays bool
	}{
		"drain":       {act: drain(15 * time.Minute), nodes: []string{"a", "b"}},
		"drain alone": {act: drain(15 * time.Minute), nodes: []string{"a"}},
		"short drain": {act: drain(time.Minute), nodes: []string{"a", "b"}, stays: true},
		"short alone": {act: drain(time.Minute), nodes: []string{"a"}, stays: true},
		"stop":        {act: func(_ *testing.T, a *hosted) { a.stop() }, nodes: []string{"a", "b"}},
		"release": {act: func(t *testing.T, a *hosted) {
			if err := a.Host().GiveBack(t.Context(), seat, 0); err != nil {
				t.Error(err)
			}
		}, nodes: []string{"a"}},
		"move": {act: func(t *testing.T, a *hosted) {
			if _, _, err := a.Host().Move(t.Context(), seat, 0, "b", "ops@acme.example"); err != nil {
				t.Error(err)
			}
		}, nodes: []string{"a", "b"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFleet(t)
				agents := func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return thorough{} } }
				a := boot(t, f, "a", fleettest.Echoes(2, ""), agents)
				awaitShares(t, time.Minute, []*hosted{a}, 2)
				mailTo(t, f, seat, "job")
				f.Until(func() bool { return a.logs.Count(`msg=turn_started .*event=job`) == 1 })
				if len(c.nodes) > 1 {
					b := boot(t, f, "b", nil, agents)
					f.Until(func() bool { return b.Host().Ready() == nil })
				}
				c.act(t, a)
				done := awaitDone(t, f, seat, "job")
				if done.Outcome != events.OutcomeDone || done.Attempts != 1 || done.Owner.NodeID() != "a" {
					t.Errorf("the job: %+v", done)
				}
				f.Advance(time.Minute)
				if moved := len(f.Tenures(seat)) > 1 || len(f.Reasons(seat)) > 0; moved == c.stays {
					t.Errorf("the seat has left: %v", moved)
				}
			})
		})
	}
}
