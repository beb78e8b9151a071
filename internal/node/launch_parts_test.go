package node_test

import (
	"context"
	"encoding/json"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/node"
)

// spendthrifts are commands that spend each part at once, until they are refused.
type spendthrifts struct {
	mu      sync.Mutex
	idle    bool             // they spend nothing yet
	spent   map[string]int64 // tokens, by sandbox
	parts   map[string]budget.Part
	divided int // launches that were told to wait for parts
}

type spendingMachine struct {
	sandbox.Machine
	*spendthrifts
}

func (m spendingMachine) Start(ctx context.Context, ref sandbox.Ref, in sandbox.Input) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if in.Room.Divided {
		m.divided++
	}

	return m.Machine.Start(ctx, ref, in)
}

func (m spendingMachine) Poll(ctx context.Context, ref sandbox.Ref, ttl time.Duration) (sandbox.Status, error) {
	status, err := m.Machine.Poll(ctx, ref, ttl)
	if err != nil || status.State != sandbox.Running {
		return status, err
	}

	m.mu.Lock()
	defer m.mu.Unlock()
	if ref.Part != nil {
		m.parts[ref.ID] = *ref.Part
	}
	if part := m.parts[ref.ID]; !m.idle && !part.Full {
		m.spent[ref.ID] = max(m.spent[ref.ID], part.Upto[budget.Tokens])
	}

	used := events.Usage{Input: m.spent[ref.ID]}
	status.Usage, err = json.Marshal(budget.Count{Usage: used, Settled: used, Version: int(used.Input)})

	return status, err
}

// Together the launches spend all of the cap and no more, and only then are they refused.
func TestLaunchesDivideTheRoom(t *testing.T) {
	for name, tasks := range map[string][]string{"alone": {"t1"}, "together": {"t1", "t2"}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				s := &spendthrifts{idle: true, spent: map[string]int64{}, parts: map[string]budget.Part{}}
				d := newPlacingDesk(t, placingDoc, func(g *node.Given) { g.SandboxMachine = spendingMachine{g.SandboxMachine, s} })
				d.revise("concurrency: 10\n    runner: {sandbox: {}}\n    sandbox: {command: [work], placement: any, retries: 1, lost_after: 1m, timeout: 1h}",
					"concurrency: 2\n    runner: {sandbox: {}}\n    sandbox: {command: [work], placement: any, "+proxiedAndCapped)
				d.give(tasks...)
				d.Advance(5 * time.Second)

				s.mu.Lock()
				s.idle = false
				s.mu.Unlock()
				d.Advance(2 * time.Minute)

				s.mu.Lock()
				defer s.mu.Unlock()
				var total int64
				for id, spent := range s.spent {
					total += spent
					if !s.parts[id].Full || spent < 500_000 {
						t.Errorf("a launch has spent %d, and has the part %+v", spent, s.parts[id])
					}
				}
				if total != 1_000_000 || s.divided != len(tasks) {
					t.Errorf("%d launches have spent %d tokens under a cap of a million", s.divided, total)
				}
			})
		})
	}
}
