package sim_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/nodetest"
)

const (
	requestTokens = 100 // of each answer of the scripted model
	modelRunner   = "runner: {model: {prompt: Help.}}"
	modelDone     = `{"content":"Done."}`
)

// modelRequest is what the scripted model is asked.
type modelRequest struct {
	Seat    string
	Events  []runner.TriggerEvent
	Before  []tool.Past
	results []string // of its calls so far
}

func modelCalls(name string, args ...string) string {
	calls := make([]string, len(args))
	for i, a := range args {
		calls[i] = fmt.Sprintf(`{"function":{"name":%q,"arguments":%q}}`, name, a)
	}
	return `{"tool_calls":[` + strings.Join(calls, ",") + `]}`
}

// takesRequests is a model whose turns take n requests.
func takesRequests(n int) func(modelRequest) string {
	return func(r modelRequest) string {
		if len(r.results) < n-1 {
			return modelCalls("recall", `{"query":"boat"}`)
		}
		return modelDone
	}
}

// spenders is a fleet whose seats run the real model runner against a scripted model, which keeps its own tally.
type spenders struct {
	*seattest.Fleet
	t        *testing.T
	document string
	model    func(modelRequest) string        // the message, or "429 " and a Retry-After; called under mu
	tools    func(*nodetest.Node) []tool.Tool // nil for none
	nodes    map[string]*nodetest.Node
	all      []*nodetest.Node

	mu     sync.Mutex // guards what follows
	dead   map[*nodetest.Node]bool
	tokens int64
}

// spend runs play on a fleet with one node for each letter of ids.
func spend(t *testing.T, ids, document string, model func(modelRequest) string, play func(*testing.T, *spenders)) {
	synctest.Test(t, func(t *testing.T) {
		s := &spenders{Fleet: seattest.New(t, 15*time.Second), t: t, document: document, model: model, nodes: map[string]*nodetest.Node{}, dead: map[*nodetest.Node]bool{}}
		defer func() {
			for _, n := range s.all {
				_ = n.Stop()
			}
		}()
		for _, id := range ids {
			s.boot(string(id))
		}
		s.Advance(s.TTL)
		play(t, s)
	})
}

func (s *spenders) boot(id string) {
	n := nodetest.Start(s.t.Context(), s.Fleet, id, func(n *nodetest.Node, g *node.Given) {
		withCompany(g, s.document, true)
		g.Chat = &llm.Chat{Endpoint: llm.Endpoint{URL: "http://m.example", Client: http.Client{Transport: modelOf{s, n}}}}
		if s.tools != nil {
			g.Tools = s.tools(n)
		}
	})
	s.nodes[id], s.all = n, append(s.all, n)
	s.Until(func() bool { return n.Up() != nil })
}

func (s *spenders) crash(id string) {
	s.mu.Lock()
	s.dead[s.nodes[id]] = true
	s.mu.Unlock()
	s.nodes[id].Kill()
	delete(s.nodes, id)
}

// modelOf is the scripted model as one node reaches it.
type modelOf struct {
	*spenders
	node *nodetest.Node
}

func (m modelOf) RoundTrip(r *http.Request) (*http.Response, error) {
	var body struct {
		Messages []struct{ Role, Content string }
	}
	var asked modelRequest
	if err := errors.Join(json.NewDecoder(r.Body).Decode(&body), pass(r.Context(), 200*time.Millisecond)); err != nil {
		return nil, err
	}
	for _, message := range body.Messages {
		if message.Role == llm.Tool {
			asked.results = append(asked.results, message.Content)
		} else {
			_ = json.Unmarshal([]byte(message.Content), &asked)
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.dead[m.node] {
		return nil, errNobody
	}
	message := modelDone
	if len(asked.Events) > 0 && asked.Events[0].Type != events.ReflectionDue {
		message = m.model(asked)
	}
	if after, limited := strings.CutPrefix(message, "429 "); limited {
		return &http.Response{StatusCode: http.StatusTooManyRequests, Header: http.Header{"Retry-After": {after}}, Body: http.NoBody}, nil
	}
	m.tokens += requestTokens
	answer := `{"choices":[{"message":` + message + `}],"usage":{"prompt_tokens":90,"completion_tokens":10,"prompt_tokens_details":{"cached_tokens":50}}}`
	return &http.Response{StatusCode: http.StatusOK, Body: io.NopCloser(strings.NewReader(answer))}, nil
}

func (s *spenders) tally() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tokens
}

// counted returns what USAGE has for the company this month.
func (s *spenders) counted() events.Usage {
	ledger := budget.NewLedger(time.UTC)
	for _, r := range s.History(events.StreamUsage) {
		ledger.Apply(r.Event, r.At)
	}
	return ledger.Used("", budget.Month, time.Now())
}

func (s *spenders) send(seat, id string) {
	s.t.Helper()
	if _, err := s.Op.Send(s.t.Context(), events.Mail{Handle: seat, Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Time: time.Now(), Data: []byte(`{}`)}); err != nil {
		s.t.Fatal(err)
	}
}

// attempts returns how many attempts a mail took, or 0 if it is not done.
func (s *spenders) attempts(seat, id string) int {
	if c, _, _ := s.Op.Completed(s.t.Context(), seat, id); c.Outcome == events.OutcomeDone {
		return c.Attempts
	}
	return 0
}

// revise applies the document with one text replaced.
func (s *spenders) revise(old, with string) {
	s.t.Helper()
	s.document = strings.Replace(s.document, old, with, 1)
	if _, err := s.nodes["a"].Up().Operator().Apply(s.t.Context(), operation.Act{Actor: "ann", Reason: "test"}, s.document, nil, false); err != nil {
		s.t.Fatal(err)
	}
}

func (s *spenders) operate(n *nodetest.Node, op operation.Operation) error {
	_, err := n.Up().Operator().Operate(s.t.Context(), operation.Act{Actor: "ann", Reason: "test"}, op)
	return err
}

func (s *spenders) logged(name string, attrs ...string) (count int) {
	for _, n := range s.all {
		count += n.Log.Count(name, attrs...)
	}
	return count
}

// rest waits until the model has been idle for a while.
func (s *spenders) rest() {
	for before := int64(-1); before != s.tally() && s.tally() < 5000*requestTokens; s.Advance(10 * time.Second) {
		before = s.tally()
	}
}

// recordsOf returns the events of one type in a stream.
func recordsOf[E events.Event](s *spenders, st events.Stream) (found []E) {
	for _, r := range s.History(st) {
		if e, is := r.Event.(E); is {
			found = append(found, e)
		}
	}
	return found
}

// modelCompany returns a document with these settings and n model seats: s0, s1 and so on.
func modelCompany(settings string, n int) string {
	document := "company: {name: Acme, " + settings + "}\nroles:\n"
	for i := range n {
		document += fmt.Sprintf("  - {handle: s%d, %s, price: {input: 2, cached: 0.2, output: 10}}\n", i, modelRunner)
	}
	return document
}
