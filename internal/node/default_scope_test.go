package node_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/node"
)

// scopeTeller notes the scope of each turn. If its mail says ASK, it asks a colleague, and then a person twice.
type scopeTeller struct {
	mu     sync.Mutex
	scopes []string
}

func (*scopeTeller) Traits() runner.Traits { return runner.Traits{} }

func (s *scopeTeller) Run(ctx context.Context, req runner.Request, calls runner.Calls) (_ runner.Reply, err error) {
	s.mu.Lock()
	s.scopes = append(s.scopes, req.Scope)
	turns := len(s.scopes)
	s.mu.Unlock()

	switch {
	case strings.Contains(string(req.Events[0].Data), "ASK"):
		_, err = calls.Call(ctx, "1", "ask", []byte(`{"to":"store","question":"Is it there?"}`))
	case req.Resume != nil && turns < 5:
		_, err = calls.Call(ctx, "1", "ask", fmt.Appendf(nil, `{"to":"ada","question":"Question %d?"}`, turns))
	}

	return runner.Reply{JSON: []byte(`"ok"`)}, err
}

// take returns the scopes of the turns since its last call.
func (s *scopeTeller) take() (scopes []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	scopes, s.scopes = s.scopes, nil
	return scopes
}

func withScopeTeller(t *testing.T, test func(*testing.T, *scopeTeller, *adapterRig)) {
	const doc = `company: {name: Acme}
roles:
  - {handle: ada, kind: human}
  - {handle: support, runner: {exec: [agent]}, supervisor: ada}
  - {handle: store, runner: {exec: [agent]}}
`
	t.Parallel()
	tokens, err := graph.ParseTokens("tokens", "ops:"+adapterToken("ops")+" admin\nsite:"+adapterToken("site")+" send")
	if err != nil {
		t.Fatal(err)
	}

	synctest.Test(t, func(t *testing.T) {
		agent := &scopeTeller{}
		w := &watched{Fleet: newFleet(t)}
		w.holder = boot(t, w.Fleet, "holder", []byte(doc), func(g *node.Given) {
			g.Runner = func(company.Role) runner.Runner { return agent }
		})
		w.front = boot(t, w.Fleet, "front", nil, func(g *node.Given) {
			g.API.Tokens = func() *graph.Tokens { return tokens }
			g.Config.Node.Roles = slices.DeleteFunc(slices.Clone(g.Config.Node.Roles), func(role string) bool { return role == events.RoleSeats })
		})
		w.Until(func() bool { return w.holder.held() == 2 })
		test(t, agent, &adapterRig{watched: w, t: t})
	})
}

// The five turns are those on the mail, on the question to a colleague, on its answer, and on each answer of a person.
func TestWorkKeepsTheScopeOfTheMailThatBeganIt(t *testing.T) {
	withScopeTeller(t, func(t *testing.T, agent *scopeTeller, r *adapterRig) {
		for want, mails := range map[string][]events.Mail{
			"sender:chat:ann": {{ID: "1", Sender: "chat:ann", Conversation: "a"}},
			"conversation:b":  {{ID: "2", Source: "shop", Conversation: "b"}},
			"mail:hook:h:1":   {{ID: "hook:h:1"}},
			"": {
				{ID: "3"},
				{ID: "4", Source: "shop"},
				{ID: "5", Sender: "ada", Conversation: "c"},
				{ID: events.ScheduleMailID("daily", "1"), Conversation: "d"},
			},
		} {
			for _, m := range mails {
				m.Handle = "support"
				m.Mailbox = events.Inbox
				m.Type = events.TaskAssigned
				m.Data = []byte(`"ASK"`)
				if _, err := r.Op.Send(t.Context(), m); err != nil {
					t.Fatal(err)
				}
				for range 2 {
					r.Advance(10 * time.Second)
					(&frontDesk{t: t, node: r.holder}).decide(`answerJob(id: %q, text: "Yes.")`)
				}

				r.Advance(10 * time.Second)
				if got := agent.take(); !slices.Equal(got, slices.Repeat([]string{want}, 5)) {
					t.Errorf("the turns of mail %s have the scopes %q, want five in %q", m.ID, got, want)
				}
			}
		}
	})
}

func TestNoRouteGivesCustomersOneMemoryForAKeyThatNamesNobody(t *testing.T) {
	withScopeTeller(t, func(t *testing.T, agent *scopeTeller, r *adapterRig) {
		const post, own, refused = "POST /seats/support/mail?wait=1m", "mail:", "refused"
		chat := func(more string) string { return chatBody("support", "hi", more) }
		mcp := func(more string) string { return toolCall("send_message", `{"seat":"support","text":"hi"`+more+`}`) }
		gql := func(more string) string {
			return fmt.Sprintf(`{"query":%q}`, `mutation {sendMessage(handle: "support", type: "task_assigned", data: 1, `+more+`) {id}}`)
		}

		for _, c := range []struct {
			who, line, body string
			headers         []string
			want            string
		}{
			{"ops", post, "1", nil, ""},
			{"site", post, "1", nil, own},
			{"site", post + "&from=ada", "1", nil, "sender:token:site/ada"},
			{"site", post + "&from=chat:", "1", nil, refused},
			{"ops", post + "&from=:7", "1", nil, refused},
			{"ops", post + "&from=", "1", nil, refused},
			{"ops", post + "&from=chat:J%F6rg", "1", nil, refused},
			{"ops", post + "&conversation=", "1", nil, refused},
			{"ops", post + "&conversation=J%EF%BF%BDrg", "1", nil, refused},

			{"ops", "POST /graphql", gql(`sender: {platform: "chat", id: "7"}`), nil, "sender:chat:7"},
			{"ops", "POST /graphql", gql(`sender: {platform: "chat", id: ""}`), nil, refused},
			{"ops", "POST /graphql", gql(`conversation: "\ud800"`), nil, refused},

			{"ops", postChat, chat(""), nil, ""},
			{"ops", postChat, chat(`,"user":"7"`), nil, "sender:chat:7"},
			{"ops", postChat, chat(`,"user":""`), nil, own},
			{"ops", postChat, chat(`,"safety_identifier":null`), nil, own},
			{"ops", postChat, chat(",\"user\":\"J\xf6rg\""), nil, refused},
			{"ops", postChat, chat(""), []string{"X-OpenWebUI-User-Id", "{{USER_ID}}"}, refused},
			{"ops", postChat, chat(""), []string{"X-OpenWebUI-Chat-Id", "local"}, own},
			{"ops", postChat, chat(""), []string{"Tenure-Conversation", ""}, own},

			{"ops", "POST /mcp", mcp(""), nil, ""},
			{"ops", "POST /mcp", mcp(""), []string{"Tenure-User", ""}, own},
			{"ops", "POST /mcp", mcp(`,"conversation":""`), nil, own},
			{"ops", "POST /mcp", mcp(`,"conversation":"\ud800"`), nil, refused},
		} {
			answer := r.begin(r.front, c.who, c.line, c.body, c.headers...)(".*")[0]
			r.Advance(time.Second)

			got := refused
			if scopes := agent.take(); len(scopes) > 0 {
				got = scopes[0]
			}
			if strings.HasPrefix(got, own) {
				got = own
			}
			if got != c.want {
				t.Errorf("%s %s %q: got %q, want %q; the answer is %.200s", c.line, c.body, c.headers, got, c.want, answer)
			}
		}
	})
}
