package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
)

// relay passes a door code on to the next seat with one tool, and notes the most codes that a seat's turn has read.
type relay struct {
	tool, args string
	mu         sync.Mutex
	most       map[string]int
}

func (*relay) Traits() runner.Traits { return runner.Traits{} }

func (r *relay) Run(ctx context.Context, req runner.Request, calls runner.Calls) (_ runner.Reply, err error) {
	mail, _ := json.Marshal(req.Events)
	codes := slices.Compact(slices.Sorted(slices.Values(doorCodes.FindAllString(string(mail)+string(req.Memory()), -1))))
	r.mu.Lock()
	r.most[req.Seat] = max(r.most[req.Seat], len(codes))
	r.mu.Unlock()
	if next := map[string]string{"support": "billing", "billing": "wiki", "wiki": "depot"}[req.Seat]; next != "" && req.Resume == nil {
		_, err = calls.Call(ctx, "1", r.tool, fmt.Appendf(nil, r.args, next, doorCodes.Find(mail)))
	}
	return runner.Reply{JSON: []byte(`"ok"`)}, err
}

func TestOnlyAColleagueThatSharesOnPurposeReadsTwoCustomers(t *testing.T) {
	t.Parallel()
	const doc = `company: {name: Acme}
estate: {}
roles:
  - {handle: support, runner: {exec: [agent]}}
  - {handle: billing, runner: {exec: [agent]}}
  - {handle: wiki, runner: {exec: [agent]}, memory: {scope: seat}}
  - {handle: depot, runner: {exec: [agent]}, memory: {}}
`
	for tool, args := range map[string]string{"ask": `{"to":%q,"question":%q}`, "send": `{"to":%q,"data":%q}`, "add_task": `{"owner":%q,"title":%q}`} {
		inBubble(t, tool, func(t *testing.T) {
			f, agent := newFleet(t), &relay{tool: tool, args: args, most: map[string]int{}}
			a := boot(t, f, "a", []byte(doc), func(g *node.Given) {
				g.Runner = func(company.Role) runner.Runner { return agent }
				g.Config.Node.Roles = append(g.Config.Node.Roles, "data")
			})
			for _, customer := range []string{"1", "2"} {
				f.Advance(time.Minute)
				m := events.Mail{Handle: "support", Mailbox: events.Inbox, ID: customer, Type: events.TaskAssigned, Time: time.Now(), Sender: "chat:" + customer}
				m.Data = []byte(`"door code ` + customer + `"`)
				if _, err := f.Op.Send(t.Context(), m); err != nil {
					t.Fatal(err)
				}
			}
			f.Advance(time.Minute)
			agent.mu.Lock()
			defer agent.mu.Unlock()
			if got := fmt.Sprint(agent.most); got != "map[billing:1 depot:1 support:1 wiki:2]" {
				t.Errorf("the most customers that a turn has read: %s", got)
			}

			s := &sagaShop{Fleet: f, t: t, nodes: map[string]*hosted{"a": a}}
			remembered := func(text string) bool {
				return slices.ContainsFunc(s.holding(text), func(at string) bool { return strings.Contains(at, ".memories.") })
			}
			s.mutate("a", `erase(sender: "chat:1", `+sagaReceipt)
			s.Until(s.erased)
			if left := s.holding("chat:1"); len(left) > 0 || remembered("door code 1") || !remembered("door code 2") {
				t.Errorf("after her erasure, her name is in %q, her words in %q, and his in %q", left, s.holding("door code 1"), s.holding("door code 2"))
			}
		})
	}
}

func TestErasureFindsWhatAColleagueKeptInHerScope(t *testing.T) {
	t.Parallel()
	for _, scope := range []string{"sender", "conversation"} {
		inBubble(t, scope, func(t *testing.T) {
			s := newSagaShop(t, 1, scope)
			s.write("zelda", "support", "a", "ask billing pool pears")
			s.write("boris", "support", "a", "ask billing pool plums")
			his := s.holding("plums")
			if len(s.holding("Heard: pears zelda")) == 0 {
				t.Fatal("her words have not reached the second colleague")
			}
			s.mutate("a", `erase(sender: "email:zelda@c.example", `+sagaReceipt)
			s.Until(s.erased)
			s.expectGone("a", "zelda")
			s.expectKept(his, "plums")
		})
	}
}

func TestEveryAgentIsToldItsColleagues(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const doc = `company: {name: Acme}
roles:
  - {handle: ada, kind: human, title: Owner}
  - {handle: model, runner: {model: {prompt: p}}, placement: {node: none}}
  - {handle: codex, runner: {agent: codex, prompt: p}, placement: {node: none}}
  - {handle: acp, runner: {acp: [a], prompt: p}, placement: {node: none}}
`
		a := boot(t, newFleet(t), "a", []byte(doc), func(g *node.Given) { g.Runner = nil })
		c, _ := company.Parse("", []byte(doc))
		for _, role := range c.Roles[1:] {
			made := a.Runner(role)
			_, told := made.Traits().Instructions(runner.Request{})
			if !strings.Contains(told, `"company":"Acme"`) || !strings.Contains(told, `{"handle":"ada","title":"Owner","human":true}`) {
				t.Errorf("%s is told: %s", role.Handle, told)
			}
		}
	})
}
