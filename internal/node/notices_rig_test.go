package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/channel/email"
	"github.com/seat-tenure/tenure/internal/channel/email/emailtest"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
)

const noticeShopDoc = `company: {name: Shop, url: "https://tenure.shop.example", notices_from: desk}
roles:
  - {handle: ada, kind: human, email: ada@shop.example, slack_user: UADA}
  - {handle: bob, kind: human, email: bob@shop.example, slack_user: UBOB}
  - {handle: eve, kind: human, slack_user: UEVE}
  - handle: desk
    placement: {node: a}
    runner: {exec: [agent]}
    slack: {token: BOT, signing_secret: signing, app_token: APP, allow: ["*"]}
    email_account: {address: desk@shop.example, imap: "imap://localhost", smtp: "smtp://localhost", password: mailbox, allow: ["*"]}
  - handle: refunds
    placement: {node: b}
    runner: {exec: [agent]}
    concurrency: 4
    supervisor: ada
    deputies: [bob]
    approve: [shop__refund]
    remind_after: 2m
    decide_within: 4m
`

// noticeShop is a fleet in which node a sends the notices, and node b, which has no secrets, has the jobs.
type noticeShop struct {
	*seattest.Fleet
	t        *testing.T
	slack    *slacktest.Proxy
	provider *emailtest.Provider
	nodes    map[string]*hosted
	booted   []*hosted

	mu      sync.Mutex
	calls   []string // the orders that were refunded
	resumes []string // the data with which the agent resumed
	read    []string // each turn of the seat desk, as JSON
}

func inNoticeShop(t *testing.T, test func(*testing.T, *noticeShop)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := &noticeShop{
			Fleet: seattest.New(t, 15*time.Second), t: t, nodes: map[string]*hosted{},
			slack: slacktest.NewProxy(&slacktest.Workspace{}), provider: emailtest.New(t, "desk@shop.example"),
		}
		s.restart("a")
		s.restart("b")
		test(t, s)
	})
}

// restart kills a node, if it runs, and waits until its successor has its seat.
func (s *noticeShop) restart(id string) {
	if old := s.nodes[id]; old != nil {
		old.twin.Kill()
	}
	dir := s.t.TempDir()
	for name, value := range map[string]string{"BOT": "BOT", "APP": "APP", "signing": "signing", "mailbox": emailtest.Password} {
		if id == "a" {
			os.WriteFile(filepath.Join(dir, name), []byte(value), 0o600)
		}
	}
	type order struct {
		Order string `json:"order"`
	}
	refund := tool.New("shop__refund", "Refunds an order.", true, func(_ context.Context, _ tool.Call, o order) (any, error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.calls = append(s.calls, o.Order)
		return "refunded", nil
	})
	lookup := tool.New("shop__get_order", "Reads an order.", false, func(_ context.Context, _ tool.Call, o order) (any, error) {
		return json.RawMessage(`{"content":[{"type":"text","text":"paid for ` + o.Order + `"}]}`), nil
	})
	notes := tool.New("notes", "Reads what is not the shop's.", false, func(context.Context, tool.Call, order) (any, error) {
		return "of another customer", nil
	})
	node := boot(s.t, s.Fleet, id, []byte(noticeShopDoc), func(g *node.Given) {
		g.Hooks, g.Secrets.Dir, g.Config.Slack.URL, g.SlackTransport = newMemoryListener(), dir, slacktest.URL, s.slack
		g.EmailDial = s.provider.Dial
		g.Tools = []tool.Tool{refund, lookup, notes}
		g.Runner = func(company.Role) runner.Runner { return s }
	})
	s.nodes[id], s.booted = node, append(s.booted, node)
	s.Until(func() bool { return node.held() == 1 })
	s.Advance(time.Second)
}

func (*noticeShop) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner. The seat refunds asks for the refund that the mail names, or else asks ada.
func (s *noticeShop) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	if req.Seat == "desk" || req.Resume != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		if all, _ := json.Marshal(req.Events); req.Seat == "desk" {
			s.read = append(s.read, string(all)+string(req.Thread))
		} else {
			s.resumes = append(s.resumes, string(req.Events[0].Data))
		}
		return runner.Reply{JSON: []byte(`""`)}, nil
	}
	var data struct{ Text string }
	json.Unmarshal(req.Events[0].Data, &data)
	if order, ok := strings.CutPrefix(data.Text, "Refund "); ok {
		calls.Call(ctx, "n", "notes", []byte(`{"order":"any"}`))
		calls.Call(ctx, "g", "shop__get_order", fmt.Appendf(nil, `{"order":%q}`, order))
		calls.Call(ctx, "1", "shop__refund", fmt.Appendf(nil, `{"order":%q}`, order))
	} else if data.Text == "Ask" {
		calls.Call(ctx, "1", "ask", []byte(`{"to":"ada","question":"Which size?"}`))
	}

	return runner.Reply{JSON: []byte(`{"text":"It arrived broken."}`)}, nil
}

func (s *noticeShop) customerWrites(conversation, text string) {
	_, err := s.Op.Send(s.t.Context(), events.Mail{
		Handle: "refunds", Mailbox: events.Inbox, ID: conversation + text, Type: events.TaskAssigned, Time: time.Now(),
		Conversation: conversation, Sender: "email:carla@c.example", Data: fmt.Appendf(nil, `{"text":%q}`, text),
	})
	if err != nil {
		s.t.Fatal(err)
	}
}

// cards returns the blocks of each notice that a member has in Slack.
func (s *noticeShop) cards(user string) (all []string) {
	for _, m := range s.slack.Posts(s.t.Context(), "BOT", "D"+user, "") {
		all = append(all, string(m.Blocks))
	}
	return all
}

// letters returns the text of each e-mail to a person.
func (s *noticeShop) letters(person string) (all []string) {
	for _, m := range s.provider.Sent() {
		if m.To[0] == person+"@shop.example" {
			all = append(all, email.ParseContent(email.Heading{}, m.Raw).Text)
		}
	}
	return all
}

// await returns a person's nth notice on each channel, from 1.
func (s *noticeShop) await(person string, n int) (card, letter string) {
	user := "U" + strings.ToUpper(person)
	s.Until(func() bool { return len(s.cards(user)) >= n && len(s.letters(person)) >= n })
	return s.cards(user)[n-1], s.letters(person)[n-1]
}

var (
	noticeLink      = regexp.MustCompile(`https://tenure.shop.example(/decide/\w+)`)
	noticeMessageID = regexp.MustCompile(`(?i)Message-Id:\s*(\S+)`)
	noticeRef       = regexp.MustCompile(`"block_id":"([^"]+)"`)
)

func (s *noticeShop) find(pattern *regexp.Regexp, text string) string {
	s.t.Helper()
	m := pattern.FindStringSubmatch(text)
	if m == nil {
		s.t.Fatalf("no %s in %s", pattern, text)
	}
	return m[1]
}

// open requests the first link of a letter from a node.
func (s *noticeShop) open(node, method, letter, form string) string {
	s.t.Helper()
	h := http.Header{"Content-Type": {"application/x-www-form-urlencoded"}}
	return s.nodes[node].Hooks.(*memoryListener).request(method+" "+s.find(noticeLink, letter), form, h)
}

func (s *noticeShop) interaction(user, card, verb, text string) string {
	s.t.Helper()
	return fmt.Sprintf(`{"type":"block_actions","user":{"id":%q},"actions":[{"block_id":%q,"action_id":%q,"value":%q}]}`, user, s.find(noticeRef, card), verb, text)
}

// press presses a button of a card's first job, and returns the response that Slack gets.
func (s *noticeShop) press(user, card, verb string) string {
	s.t.Helper()
	return s.fromSlack("payload=" + url.QueryEscape(s.interaction(user, card, verb, "")))
}

func (s *noticeShop) fromSlack(body string) string {
	return s.nodes["a"].Hooks.(*memoryListener).request("POST /slack/desk", body, slacktest.Sign("signing", body, time.Now()))
}

func (s *noticeShop) expect(text string, parts ...string) {
	s.t.Helper()
	for _, part := range parts {
		if lacking, negated := strings.CutPrefix(part, "!"); strings.Contains(text, lacking) == negated {
			s.t.Errorf("want %q in:\n%s", part, text)
		}
	}
}

// expectWork lets the fleet settle. It returns the data of the resumes.
func (s *noticeShop) expectWork(calls, resumes int) string {
	s.t.Helper()
	s.Advance(3 * time.Second)
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.calls) != calls || len(s.resumes) != resumes {
		s.t.Errorf("the calls are %q and the resumes %q, want %d and %d", s.calls, s.resumes, calls, resumes)
	}
	return strings.Join(s.resumes, "\n")
}

// expectSecret fails if a stream, a node log, a turn or Slack has the secret part of a letter's link.
func (s *noticeShop) expectSecret(letter string) {
	s.t.Helper()
	link := s.find(noticeLink, letter)
	secret := link[len(link)-16:]
	for _, st := range []events.Stream{events.StreamFleet, events.StreamWork, events.StreamMail, events.StreamMemories, events.StreamTurns, events.StreamBlobs} {
		info, _ := s.Conn.Stream(st).Info(s.t.Context())
		for seq := info.First; seq <= info.Last; seq++ {
			msg, _ := s.Conn.Stream(st).Get(s.t.Context(), seq)
			s.expect(fmt.Sprint(msg.Subject, msg.Header, string(msg.Data)), "!"+secret)
		}
	}
	for _, node := range s.booted {
		if node.logs.Count(secret) > 0 {
			s.t.Error("a node log has the link")
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.expect(fmt.Sprint(s.read, s.resumes, s.cards("UADA")), "!"+secret)
}
