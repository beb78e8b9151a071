package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

const posterShopDoc = `company: {name: Shop, timezone: Europe/Berlin}
providers: {local: {api: API, url: "http://local.example/v1"}}
hooks: {orders: {to: support, verify: bearer, secret: signing}}
roles:
  - {handle: ada, title: Owner, kind: human}
  - {handle: store, runner: {model: {provider: local, name: store, prompt: Count., style: json}}, learning: {by: chat}}
  - handle: support
    runner: {model: {provider: local, name: m, style: chat, prompt: You answer the customers of a poster shop.}}
    learning: {by: chat}
    web: {}
    slack: {token: BOT, signing_secret: signing, allow: ["*"]}
    memory: {scope: conversation}
    budget: {turns: {day: 100}}
    approve: [shop__refund]
    seat_tools: TOOLS
`

// posterShop is a frontDesk whose support is a scripted model with style: chat. The nodes have no chat, so no reflection
// adds requests.
type posterShop struct {
	frontDesk
	model *modeltest.Server
	next  []modeltest.Answer // guarded by mu
	given []modeltest.Answer // likewise
}

func inPosterShop(t *testing.T, api llm.API, seatTools string, test func(*posterShop)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &posterShop{frontDesk: frontDesk{Fleet: seattest.New(t, 15*time.Second), t: t, slack: slacktest.NewProxy(&slacktest.Workspace{})}}
		s.doc, s.model = strings.NewReplacer("API", string(api), "TOOLS", seatTools).Replace(posterShopDoc), modeltest.New(api, s.answer)
		s.start([]byte(s.doc))
		test(s)
		if refusals := s.model.Refusals(); len(refusals) > 0 || len(s.next) > 0 {
			t.Errorf("the provider refused %q, and the model was not asked for %v", refusals, s.next)
		}
	})
}

func (s *posterShop) start(doc []byte) {
	dir := s.t.TempDir()
	for _, name := range []string{"BOT", "signing"} {
		os.WriteFile(filepath.Join(dir, name), []byte(name), 0o600)
	}
	tokens, err := graph.ParseTokens("tokens", "ops:"+memoryToken+" admin")
	if err != nil {
		s.t.Fatal(err)
	}
	s.boots++
	s.node = boot(s.t, s.Fleet, fmt.Sprint("n", s.boots), doc, func(g *node.Given) {
		g.Hooks, g.Secrets.Dir, g.Config.Slack.URL, g.SlackTransport = newMemoryListener(), dir, slacktest.URL, s.slack
		g.Runner, g.API.Tokens = nil, func() *graph.Tokens { return tokens }
		g.WithProviders(nil, strictProviders{"local": s.model})
		g.Tools = []tool.Tool{
			posterTool("get_order", "Returns an order.", `{"order":"%s","state":"shipped","paid_eur":38}`),
			posterTool("refund", "Refunds an order.", "Order %s is refunded."),
		}
	})
	s.Until(func() bool { return s.node.held() == 2 })
}

// closeFor lets time pass without a node, and then starts another. A node's renewals make a virtual day take many seconds.
func (s *posterShop) closeFor(d time.Duration) {
	s.Advance(5 * time.Second)
	s.node.twin.Kill()
	s.Advance(d)
	s.start(nil)
}

func posterTool(name, does, result string) tool.Tool {
	schema := json.RawMessage(`{"type":"object","properties":{"order":{"type":"string"}},"required":["order"]}`)
	t := tool.Tool{Name: "shop__" + name, Does: does, Args: schema, Hints: []byte(`{}`), Outside: name == "refund"}
	return tool.OfServer(t, func(_ context.Context, raw json.RawMessage) (json.RawMessage, error) {
		var args struct{ Order string }
		err := json.Unmarshal(raw, &args)
		return fmt.Appendf(nil, `{"content":[{"type":"text","text":%q}]}`, fmt.Sprintf(result, args.Order)), err
	})
}

// will sets what support answers next: for each request a text, or calls such as `remember {"text":"x"}`, one in a line.
func (s *posterShop) will(answers ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, text := range answers {
		var a modeltest.Answer
		for line := range strings.Lines(text) {
			if name, args, _ := strings.Cut(strings.TrimSpace(line), " "); strings.HasPrefix(args, "{") {
				a.Calls = append(a.Calls, modeltest.Call{Name: name, Args: args})
			} else {
				a.Text = text
			}
		}
		s.next = append(s.next, a)
	}
}

func (s *posterShop) answer(r modeltest.Request) (a modeltest.Answer) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if r.Model == "store" {
		return modeltest.Answer{Text: "Seven are left."}
	}
	if len(s.next) == 0 {
		s.t.Errorf("the model is asked once too often, after %q", r.Last().Content)
		return modeltest.Answer{Text: "Nothing."}
	}
	a, s.next = s.next[0], s.next[1:]
	s.given = append(s.given, a)
	return a
}

// requests returns those of support.
func (s *posterShop) requests() (all []modeltest.Request) {
	for _, r := range s.model.Requests() {
		if r.Model != "store" {
			all = append(all, r)
		}
	}
	return all
}

// read returns the messages of support's last request, one in a line.
func (s *posterShop) read() string {
	var lines []string
	all := s.requests()
	for _, m := range all[len(all)-1].Messages {
		line := m.Role + ": " + strings.ReplaceAll(strings.TrimSpace(m.Content), "\n", " ")
		for _, c := range m.Calls {
			line += c.Function.Name + " " + c.Function.Arguments
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n")
}

// settle decides the job that waits, and lets its work go on.
func (s *posterShop) settle(mutation string) {
	s.t.Helper()
	s.decide(mutation)
	s.Advance(5 * time.Second)
}

func (s *posterShop) setStyle(style string) {
	s.node.apply(s.t, []byte(strings.Replace(s.doc, "style: chat", "style: "+style, 1)))
	s.Advance(5 * time.Second)
}
