package node_test

import (
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/blob"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/mail/attach"
	"github.com/seat-tenure/tenure/internal/node"
)

const (
	sagaShopDoc = `company: {name: Shop}
roles:
  - {handle: ada, kind: human}
  - {handle: support, placement: {node: b}, runner: {exec: [agent]}, concurrency: %d, memory: {scope: %s}, supervisor: ada, approve: [shop__refund]}
  - {handle: billing, placement: {node: a}, runner: {exec: [agent]}}
  - {handle: night, placement: {node: b}, runner: {exec: [agent]}}
`
	sagaArchive = "  - {handle: archive, placement: {node: b}, runner: {exec: [agent]}, supervisor: ada}\n"
)

// sagaShop is a fleet whose seats spread what customers write: node a has billing, and node b the other seats.
type sagaShop struct {
	*seattest.Fleet
	t      *testing.T
	doc    string
	nodes  map[string]*hosted
	resume chan struct{} // ends the turns that hang

	hanging atomic.Int64
	steps   atomic.Int64 // of erasures: their events and removals
	atStep  atomic.Pointer[func(n int64)]
	stuck   atomic.Bool // support cannot end erased work

	mu  sync.Mutex
	ran []string // the ids of mail that got a turn
}

func newSagaShop(t *testing.T, concurrency int, scope string) *sagaShop {
	s := &sagaShop{Fleet: seattest.New(t, 15*time.Second), t: t, nodes: map[string]*hosted{}, resume: make(chan struct{})}
	s.doc = fmt.Sprintf(sagaShopDoc, concurrency, scope)
	s.start("a", s.doc+sagaArchive)
	s.start("b", s.doc+sagaArchive)
	s.Until(func() bool { return s.nodes["a"].held() == 1 && s.nodes["b"].held() == 3 })
	return s
}

func (s *sagaShop) start(id, doc string) {
	refund := tool.New("shop__refund", "Refunds.", true, func(context.Context, tool.Call, struct{ Order string }) (any, error) { return "refunded", nil })
	s.nodes[id] = boot(s.t, s.Fleet, id, []byte(doc), func(g *node.Given) {
		g.Store = steppingStore{g.Store, s}
		g.Tools = []tool.Tool{refund}
		g.Runner = func(company.Role) runner.Runner { return s }
	})
}

func (s *sagaShop) onStep(do func(n int64)) { s.atStep.Store(&do) }

type steppingStore struct {
	broker.Store
	s *sagaShop
}

func (w steppingStore) Stream(st events.Stream) broker.Stream {
	return steppingStream{w.Store.Stream(st), w.s}
}

type steppingStream struct {
	broker.Stream
	s *sagaShop
}

func (w steppingStream) step() {
	if atStep := w.s.atStep.Load(); atStep != nil {
		(*atStep)(w.s.steps.Add(1))
	}
}

func (w steppingStream) Erase(ctx context.Context, seq uint64) error {
	defer w.step()
	return w.Stream.Erase(ctx, seq)
}

func (w steppingStream) Append(ctx context.Context, write events.Write) (uint64, error) {
	if w.s.stuck.Load() && strings.Contains(write.Subject, ".support.") && strings.Contains(string(write.Data), "customer was erased") {
		return 0, events.ErrUnavailable
	}
	if strings.Contains(write.Subject, ".erasure.") || strings.Contains(string(write.Data), "customer was erased") {
		defer w.step()
	}
	return w.Stream.Append(ctx, write)
}

func (*sagaShop) Traits() runner.Traits { return runner.Traits{} }

// Run implements runner.Runner. The first word of the mail says what to do with its text.
func (s *sagaShop) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	var said []string
	for _, e := range req.Events {
		var data struct{ Text, Question string }
		json.Unmarshal(e.Data, &data)
		said = append(said, data.Text+data.Question)
		s.mu.Lock()
		s.ran = append(s.ran, e.ID)
		s.mu.Unlock()
	}
	text := strings.Join(said, "; ")
	call := func(name, args string, with ...any) { calls.Call(ctx, name, name, fmt.Appendf(nil, args, with...)) }
	if req.Resume != nil || req.Events[0].Type == events.ReflectionDue {
		return runner.Reply{JSON: []byte(`"done"`)}, nil
	}
	call("remember", `{"text":%q}`, "Heard: "+text)
	switch verb, rest, _ := strings.Cut(text, " "); verb {
	case "tell":
		to, what, _ := strings.Cut(rest, " ")
		call("send", `{"to":%q,"data":{"text":%q}}`, to, what)
	case "pool": // in one conversation for all customers
		call("send", `{"to":"night","conversation":"pool","data":{"text":%q}}`, rest)
	case "each": // in a conversation for each customer
		what, names, _ := strings.Cut(rest, ":")
		for who := range strings.FieldsSeq(names) {
			call("send", `{"to":"support","conversation":%q,"data":{"text":%q}}`, who+"-news", what+" to-"+who)
		}
	case "ask":
		to, what, _ := strings.Cut(rest, " ")
		call("ask", `{"to":%q,"question":%q}`, to, what)
	case "refund":
		call("shop__refund", `{"Order":%q}`, rest+strings.Repeat(".", 40<<10)) // so long that it is stored in parts
	case "meet":
		call("person", `{"platform":"email","id":%q,"learned":%q}`, strings.TrimPrefix(req.Events[0].Sender, "email:"), rest)
	case "recall":
		call("recall", `{"query":"apples"}`)
		call("shop__refund", `{"Order":"7"}`)
	case "fail":
		return runner.Reply{}, fmt.Errorf("cannot do %s", rest)
	case "break":
		call("send", `{"to":"night","data":{"text":"hello"}}`)
		return runner.Reply{}, fmt.Errorf("cannot finish %s", rest)
	case "hang":
		s.hanging.Add(1)
		defer s.hanging.Add(-1)
		select {
		case <-ctx.Done():
		case <-s.resume:
		}
		call("remember", `{"text":%q}`, "Late: "+rest)
	}

	return runner.Reply{JSON: fmt.Appendf(nil, `{"text":%q}`, "Re: "+text)}, nil
}

func (s *sagaShop) runs(id string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.ran) - len(slices.DeleteFunc(slices.Clone(s.ran), func(ran string) bool { return ran == id }))
}

// sagaID returns the id of a customer's mail, which does not name her.
func sagaID(who, thread string) string { return events.Digest(who + thread)[:12] }

// write sends mail in a conversation of its own, and lets the fleet work on it.
func (s *sagaShop) write(who, seat, thread, text string, change ...func(*events.Mail)) {
	s.t.Helper()
	m := events.Mail{
		Handle: seat, Mailbox: events.Inbox, ID: sagaID(who, thread), Type: events.TaskAssigned, Time: time.Now(), SenderName: who,
		Conversation: who + "-" + thread, Sender: "email:" + who + "@c.example", Data: fmt.Appendf(nil, `{"text":%q}`, text+" "+who),
	}
	for _, c := range change {
		c(&m)
	}
	if _, err := s.Op.Send(s.t.Context(), m); err != nil {
		s.t.Fatal(err)
	}
	s.Advance(2 * time.Second)
}

// spread has each customer leave her name in every place.
func (s *sagaShop) spread(customers ...string) {
	files := attach.Store{Blobs: &blob.Store{Broker: s.Conn}}
	s.mutate("a", `pauseSeat(handle: "night", reason: "closed") { ... on Accepted { position } }`)
	for _, who := range customers {
		s.write(who, "support", "meet", "meet", func(m *events.Mail) {
			if err := files.Add(s.t.Context(), m, who+".txt", "text/plain", strings.NewReader("A file of "+who)); err != nil {
				s.t.Fatal(err)
			}
		})
		s.write(who, "support", "tell", "tell billing about")
		s.write(who, "support", "ask", "ask billing about")
		s.write(who, "support", "refund", "refund")
		s.write(who, "support", "archive", "tell archive ask ada about")
		s.write(who, "support", "waits", "ask night about")
		s.write(who, "support", "odd", "odd", func(m *events.Mail) { m.Type = "unknown" })
		s.write(who, "support", "fail", "fail")
		s.write(who, "night", "night", "later")
	}
	s.mutate("a", fmt.Sprintf(`applyCompany(document: %q, reason: "no archive") { problems { message } }`, s.doc))
	s.Until(func() bool { return s.nodes["b"].held() == 2 })
	for _, who := range customers {
		s.write(who, "archive", "removed", "too late")
		s.write(who, "support", "hang", "hang")
	}
}

func (s *sagaShop) graphql(node, query string) string { return s.graphqlOn(s.nodes[node], query) }

func (s *sagaShop) graphqlOn(node *hosted, query string) string {
	body, _ := json.Marshal(map[string]string{"query": query})
	h := http.Header{"Authorization": {"Bearer " + memoryToken}, "Content-Type": {"application/json"}}
	return node.API.Listener.(*memoryListener).request("POST /graphql", string(body), h)
}

func (s *sagaShop) mutate(node, field string) string {
	s.t.Helper()
	got := s.graphql(node, "mutation { "+field+" }")
	if !strings.HasPrefix(got, `200 {"data"`) {
		s.t.Fatalf("%.80s: %s", field, got)
	}
	return got
}

const sagaReceipt = `reason: "asked") { done seats found { place count } shared { handle id } }`

// count counts the events of FLEET and WORK with a name.
func (s *sagaShop) count(name string) (n int) {
	for st, filter := range map[events.Stream]string{events.StreamFleet: s.Subjects.Erasure("*"), events.StreamWork: "acme.work.>"} {
		if strings.HasPrefix(name, "erasure") != (st == events.StreamFleet) {
			continue
		}
		for r := range broker.FactsOf(s.Conn, st).After(s.t.Context(), filter, 0) {
			if r.Event != nil && events.Name(r.Event) == name {
				n++
			}
		}
	}
	return n
}

func (s *sagaShop) erased() bool { return s.count("erasure-completed") > 0 }

var sagaBase64 = regexp.MustCompile(`"[A-Za-z0-9+/]{8,}={0,2}"`)

// holding lists the messages that have a name in them, in the streams that allow deletion.
func (s *sagaShop) holding(name string) (found []string) {
	for _, st := range streams.All() {
		if st == events.StreamWork || st == events.StreamCursor || st == events.StreamFleet {
			continue
		}
		stream := s.Conn.Stream(st)
		info, _ := stream.Info(s.t.Context())
		for seq := info.First; seq <= info.Last; seq++ {
			m, _ := stream.Get(s.t.Context(), seq)
			text := fmt.Sprint(m.Subject, m.Header, sagaBase64.ReplaceAllStringFunc(string(m.Data), func(quoted string) string {
				plain, _ := base64.StdEncoding.DecodeString(strings.Trim(quoted, `"`))
				return quoted + string(plain)
			}))
			if strings.Contains(text, name) {
				found = append(found, fmt.Sprint(m.Subject, "@", seq))
			}
		}
	}
	return found
}

func (s *sagaShop) export(node string) string {
	return s.nodes[node].API.Listener.(*memoryListener).request("GET /events", "", http.Header{"Authorization": {"Bearer " + memoryToken}})
}

// expectGone fails if a stream, an export or the memory of a holder has the name.
func (s *sagaShop) expectGone(node, name string) {
	s.t.Helper()
	if left := s.holding(name); len(left) > 0 {
		s.t.Errorf("%s is still in %q", name, left)
	}
	answers := []string{s.export(node)}
	for _, seat := range []string{"support", "billing", "night"} {
		answers = append(answers, s.graphql(node, fmt.Sprintf(`{ recall(handle: %q, query: %q) { hits { row { text } } } }`, seat, "Heard "+name)))
	}
	for _, answer := range answers {
		if at := strings.Index(answer, name); at >= 0 || !strings.HasPrefix(answer, "200 ") || strings.Contains(answer, `"errors"`) {
			s.t.Errorf("an answer has %s, or is an error: %.400s", name, answer[max(0, at-200):])
		}
	}
}

// expectKept fails if a message is gone, unless its subject has one of the parts that time or the seat's work removes.
func (s *sagaShop) expectKept(before []string, name string, except ...string) {
	s.t.Helper()
	now := s.holding(name)
	except = append(except, ".agent.support.") // her mail held up the purge of settled mail
	kept := func(m string) bool {
		return slices.Contains(now, m) || slices.ContainsFunc(except, func(part string) bool { return strings.Contains(m, part) })
	}
	if lost := slices.DeleteFunc(slices.Clone(before), kept); len(lost) > 0 {
		s.t.Errorf("%s has lost %q", name, lost)
	}
}
