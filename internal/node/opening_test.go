package node_test

import (
	"context"
	"encoding/json"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
)

// knowing is what a seat's agent knew in a turn.
type knowing struct {
	Opening, Recalled string
}

// recaller reports its opening, and what the memory's tool finds.
type recaller chan knowing

func (recaller) Traits() runner.Traits { return runner.Traits{} }

func (r recaller) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	found, err := calls.Call(ctx, "1", "recall", json.RawMessage(`{"query":"boat"}`))
	if err != nil {
		return runner.Reply{}, err
	}

	r <- knowing{string(req.Memory()), string(found)}
	return runner.Reply{JSON: json.RawMessage(`{}`)}, nil
}

// TestARoleWithoutAnOpening: its turns are remembered, found by its tools and reflected on, but no turn begins with them.
func TestARoleWithoutAnOpening(t *testing.T) {
	t.Parallel()
	for keys, opens := range map[string]bool{"": true, ", opening: false": false} {
		synctest.Test(t, func(t *testing.T) {
			f := newFleet(t)
			agent := make(recaller, 10)
			doc := "company: {name: Acme}\nroles: [{handle: writer, learning: {by: runner}, runner: {exec: [agent]" + keys + "}}]"
			a := boot(t, f, "a", []byte(doc), func(g *node.Given) { g.Runner = func(company.Role) runner.Runner { return agent } })
			awaitShares(t, time.Minute, []*hosted{a}, 1)
			ask := func(id string) knowing {
				mail := events.Mail{Handle: "writer", Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Conversation: "c", Data: []byte(`"Where is the boat?"`)}
				if _, err := f.Op.Send(t.Context(), mail); err != nil {
					t.Fatal(err)
				}
				f.Advance(time.Second)
				return <-agent
			}

			ask("e1")
			second := ask("e2")
			if (second.Opening != "") != opens || !strings.Contains(second.Recalled, "Where is the boat?") {
				t.Errorf("with %q, the second turn knew %+v", keys, second)
			}

			var last events.EpisodeRecorded
			for _, r := range f.History(events.StreamMemories) {
				if e, is := r.Event.(events.EpisodeRecorded); is {
					last = e
				}
			}
			if last.Knew == 0 || (len(last.Shown) > 0) != opens {
				t.Errorf("with %q, its episode is %+v", keys, last)
			}

			f.Advance(2 * time.Minute)
			if reflection := <-agent; !strings.Contains(reflection.Opening, "Where is the boat?") {
				t.Errorf("with %q, the reflection knew %+v", keys, reflection)
			}
		})
	}
}
