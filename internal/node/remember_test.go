package node_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// clerk is the agent of a seat, on whichever node that runs. Each turn keeps a fact, and a while later
// one more in a row that it shares with other turns.
type clerk struct {
	mu     sync.Mutex
	stored map[string]bool // what the seat had acknowledged; guarded by mu
}

func (*clerk) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner.
func (c *clerk) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	id := req.Events[0].ID
	row, _, _ := strings.Cut(id, ".")
	err := c.keep(ctx, calls, "remember", "a note of "+id, fmt.Sprintf(`{"text":"a note of %s"}`, id))
	select {
	case <-ctx.Done():
	case <-time.After(200 * time.Millisecond):
	}
	err = errors.Join(err, c.keep(ctx, calls, "person", "met in "+id, fmt.Sprintf(`{"handle":%q,"learned":"met in %s"}`, row, id)))
	return runner.Reply{JSON: json.RawMessage(`"noted"`)}, err
}

func (c *clerk) keep(ctx context.Context, calls runner.Calls, tool, fact, args string) error {
	var answer struct{ State string }
	raw, err := calls.Call(ctx, fact, tool, json.RawMessage(args))
	if err == nil {
		err = json.Unmarshal(raw, &answer)
	}
	if err == nil && answer.State != "pending" {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.stored[fact] = true
	}
	return err
}

// facts lists what was acknowledged until now.
func (c *clerk) facts() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Collect(maps.Keys(c.stored))
}

// TestMemoryOfAMovingSeat: a seat is moved, and its node is killed, while its agent learns. Each new
// holder knows at once all that was acknowledged, and in the end each piece of work is remembered
// once.
func TestMemoryOfAMovingSeat(t *testing.T) {
	t.Parallel()
	steps := 9 // of which a third are kills
	if fleettest.Full {
		steps = 75
	}
	synctest.Test(t, func(t *testing.T) {
		f, doc, seat, agent := newFleet(t), fleettest.Echoes(1, ""), fleettest.SeatName(0), &clerk{stored: map[string]bool{}}
		start := func(id string) *hosted {
			h := boot(t, f, id, doc, func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return agent } })
			h.twin.Conn.Faults.Delay(3 * time.Millisecond) // so that a kill finds writes on their way
			return h
		}
		nodes := map[string]*hosted{"a": start("a"), "b": start("b"), "c": start("c")}
		holder := func() (at string) {
			f.Until(func() bool {
				for id := range nodes {
					if nodes[id].held() == 1 {
						at = id
					}
				}
				return at != ""
			})
			return at
		}
		for step := range steps {
			from := holder()
			for i := range 4 {
				mailTo(t, f, seat, fmt.Sprintf("step-%d.%d", step, i))
			}
			f.Advance(time.Duration(step*29%400) * time.Millisecond)
			if step%3 == 2 {
				nodes[from].twin.Kill()
				<-nodes[from].twin.Ended()
				nodes[from] = start(from)
			} else {
				to := map[string]string{"a": "b", "b": "c", "c": "a"}[from]
				f.Until(func() bool { // a node that was just started may not be there yet
					_, err := nodes[from].Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "x"}, operation.MoveSeat{Handle: seat, To: to})
					return err == nil
				})
				f.Until(func() bool { return nodes[to].held() == 1 })
			}
			now, lost := nodes[holder()], agent.facts()
			got, err := asksFor(t, now, seat, everyRow)
			known := strings.FieldsFunc(texts(got), func(r rune) bool { return r == '|' || r == '\n' })
			lost = slices.DeleteFunc(lost, func(fact string) bool { return slices.Contains(known, fact) })
			if err != nil || len(lost) > 0 {
				t.Fatalf("step %d, from %s to %s: lost %q, %v", step, from, now.Config.Node.ID, lost, err)
			}
			awaitDone(t, f, seat, fmt.Sprintf("step-%d.3", step))
		}
		got, err := asksFor(t, nodes[holder()], seat, knowledge.Inquiry{Want: knowledge.WantRows, Kinds: []events.MemoryKind{events.KindEpisode}})
		if err != nil || len(got.Rows) != 4*steps || len(agent.facts()) != 8*steps {
			t.Errorf("%d pieces of work: %d are remembered, with %d facts; %v", 4*steps, len(got.Rows), len(agent.facts()), err)
		}
		fleettest.Audit(t, nodes[holder()].client(t))
	})
}

// TestMemoryOfATurnWhoseNodeIsKilled: a node is killed before it could store what a turn did. Its successor
// does not hear that the work is done, and remembers it.
func TestMemoryOfATurnWhoseNodeIsKilled(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f, seat := newFleet(t), fleettest.SeatName(0)
		a := boot(t, f, "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, time.Minute, []*hosted{a}, 1)

		// A seat that sleeps could not wake without writing to its memory, and would run no turn.
		mailTo(t, f, seat, "wake")
		awaitDone(t, f, seat, "wake")

		b := boot(t, f, "b", nil, nil)
		a.twin.Conn.Faults.DropWrite(events.StreamMemories, f.Subjects.Memory(seat), 1000)
		mailTo(t, f, seat, "order")
		f.Advance(3 * time.Second)
		a.twin.Kill()
		awaitDone(t, f, seat, "order")
		f.Until(func() bool { return b.held() == 1 })
		if got, err := asksFor(t, b, seat, everyRow); err != nil || len(got.Rows) != 2 {
			t.Errorf("of two turns it remembers %q, %v", texts(got), err)
		}
	})
}
