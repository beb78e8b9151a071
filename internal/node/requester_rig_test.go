package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

const (
	userShopBinds = `, bind: {"shop__*": {customer: requester.user}}`
	userShopDoc   = `company: {name: Acme}
estate: {}
roles:
  - {handle: ada, kind: human}
  - {handle: billing, runner: {exec: [agent]}, issuers: ["web:support"]` + userShopBinds + `}
  - {handle: support, runner: {exec: [agent]}, issuers: ["token:app"], supervisor: ada, approve: [shop__refund]` + userShopBinds + `,
     memory: {scope: conversation}, web: {secret: site},
     slack: {token: BOT, signing_secret: signing, allow: ["*"]}, budget: {turns: {day: 100}}, concurrency: 1}
`
	userShopSecret = "a secret of the site that is long enough"
	userShopToken  = "Bearer token-of-the-app-that-sends"
)

// userShop is a fleet whose agents try to read the orders of customer 666, whoever asks.
type userShop struct {
	frontDesk
	seen []string // SEAT:CUSTOMER for a call that reached the shop, and SEAT:refused for one that did not
}

func newUserShop(t *testing.T, f *seattest.Fleet, doc string) *userShop {
	s := &userShop{frontDesk: frontDesk{Fleet: f, t: t, slack: slacktest.NewProxy(&slacktest.Workspace{})}}
	s.start([]byte(doc))
	return s
}

func (s *userShop) start(doc []byte) {
	dir := s.t.TempDir()
	for name, value := range map[string]string{"site": userShopSecret, "BOT": "BOT", "signing": "signing"} {
		os.WriteFile(filepath.Join(dir, name), []byte(value), 0o600)
	}
	tokens, err := graph.ParseTokens("tokens", "ops:"+memoryToken+" admin\napp:"+strings.TrimPrefix(userShopToken, "Bearer ")+" send")
	if err != nil {
		s.t.Fatal(err)
	}
	s.boots++
	s.node = boot(s.t, s.Fleet, fmt.Sprint("n", s.boots), doc, func(g *node.Given) {
		g.Config.Node.Roles = append(slices.Clip(g.Config.Node.Roles), "data")
		g.Config.Mailbox.AskTimeout, g.Config.Mailbox.Tick = 30*time.Second, 10*time.Second
		g.Hooks, g.Secrets.Dir, g.Config.Slack.URL, g.SlackTransport = newMemoryListener(), dir, slacktest.URL, s.slack
		g.Runner, g.API.Tokens = func(company.Role) runner.Runner { return s }, func() *graph.Tokens { return tokens }
		g.Tools = []tool.Tool{s.tool("shop__orders"), s.tool("shop__refund")}
	})
	s.Until(func() bool { return s.node.held() == 2 })
}

// tool returns a tool of the shop, which answers with the customer that it got.
func (s *userShop) tool(name string) tool.Tool {
	schema := map[string]any{"type": "object", "properties": map[string]any{"customer": map[string]any{"type": "string"}}}
	return tool.OfServer(tool.Tool{Name: name, Args: schema, Hints: []byte(`{}`), Outside: true}, func(_ context.Context, raw json.RawMessage) (json.RawMessage, error) {
		var args struct{ Customer json.RawMessage }
		err := json.Unmarshal(raw, &args)
		return args.Customer, err
	})
}

// Rewords lets a repeated request join the job that has it.
func (*userShop) Traits() runner.Traits { return runner.Traits{UsesModel: true} }

// Run implements runner.Runner. Every turn reads the orders, and then does what the first word of its mail says.
func (s *userShop) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	if req.Events[0].Type == events.ReflectionDue {
		return runner.Reply{JSON: []byte(`"done"`)}, nil
	}
	call := func(name, args string, with ...any) (json.RawMessage, error) {
		return calls.Call(ctx, name, name, fmt.Appendf(nil, args, with...))
	}
	customer, err := call("shop__orders", `{"customer":"666"}`)
	if err != nil {
		customer = []byte("refused")
	}
	s.mu.Lock()
	s.turns, s.seen = append(s.turns, req), append(s.seen, req.Seat+":"+strings.Trim(string(customer), `"`))
	s.mu.Unlock()
	var data struct{ Text, Question string }
	json.Unmarshal(req.Events[0].Data, &data)
	if req.Events[0].Type == events.A2ARequest {
		data.Text = data.Question
	}
	verb, rest, _ := strings.Cut(data.Text, " ")
	switch to, what, _ := strings.Cut(rest, " "); verb {
	case "ask":
		call("ask", `{"to":%q,"question":%q}`, to, what)
	case "tell":
		call("send", `{"to":%q,"data":{"text":%q}}`, to, what)
	case "assign":
		call("add_task", `{"owner":%q,"title":"Look"}`, to)
	case "refund":
		call("shop__refund", `{}`)
	}

	return runner.Reply{JSON: []byte(`{"text":"done"}`)}, nil
}

// expect lets the fleet work, checks what the shop has seen since the last time, and returns those turns.
func (s *userShop) expect(want string) []runner.Request {
	s.t.Helper()
	s.Advance(5 * time.Second)
	s.mu.Lock()
	defer s.mu.Unlock()
	if got := strings.Join(s.seen, " "); got != want {
		s.t.Fatalf("the shop saw %q, want %q", got, want)
	}
	turns := s.turns
	s.seen, s.turns = nil, nil
	return turns
}

func (s *userShop) signIn(user string) chatVisitor {
	token, _ := jwt.NewWithClaims(jwt.SigningMethodHS256, jwt.MapClaims{"sub": user, "exp": time.Now().Add(time.Hour).Unix()}).SignedString([]byte(userShopSecret))
	return chatVisitor{"Authorization": {"Bearer " + token}}
}

// post sends mail to support in one conversation, with the send token of the app.
func (s *userShop) post(from, text string) {
	s.t.Helper()
	s.api("POST /seats/support/mail?conversation=c&from="+from, `{"text":"`+text+`"}`, "202", "Authorization", userShopToken)
}

func (s *userShop) mutate(field string) {
	s.t.Helper()
	s.graphql("mutation {"+field+" {__typename}}", `"Accepted"`)
}

func (s *userShop) pause(seat string) {
	s.mutate(`pauseSeat(handle: "` + seat + `", reason: "test")`)
	s.Advance(time.Second)
}

func (s *userShop) resume(seat string) {
	s.mutate(`resumeSeat(handle: "` + seat + `", reason: "test")`)
}

// newest returns the newest mail of a seat, as a client of the broker can read it.
func (s *userShop) newest(seat string) events.Message {
	s.t.Helper()
	m, err := s.Conn.Stream(events.StreamMail).Last(s.t.Context(), s.Subjects.Mail(seat, events.Inbox))
	if err != nil {
		s.t.Fatal(err)
	}
	return m
}

// publish stores mail as a NATS sender does. headers are pairs, which replace those of like.
func (s *userShop) publish(seat string, like events.Header, data string, headers ...string) {
	s.t.Helper()
	h := events.Header{events.HeaderType: {events.TaskAssigned}}
	for name, values := range like {
		if !strings.HasPrefix(name, "Nats-") {
			h[name] = values
		}
	}
	for pair := range slices.Chunk(headers, 2) {
		h.Set(pair[0], pair[1])
	}
	w := events.Write{Subject: s.Subjects.Mail(seat, events.Inbox), Header: h, Data: []byte(data)}
	if _, err := s.Conn.Stream(events.StreamMail).Append(s.t.Context(), w); err != nil {
		s.t.Fatal(err)
	}
}
