package service_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
)

// refund is both the data of a customer's mail and the arguments of the shop's tool.
type refund struct {
	Order order `json:"order"`
	EUR   int   `json:"eur"`
}

func (o order) refund() refund {
	if o.plan().approval {
		return refund{Order: o, EUR: 80}
	}
	return refund{Order: o, EUR: 20}
}

func (o order) receipt() string       { return "The shop has refunded " + o.id() + "." }
func (o order) unknownNotice() string { return "We will check whether " + o.id() + " was refunded." }

// A tally keeps lists of what has happened, for any goroutine.
type tally[K comparable, V any] struct {
	mu    sync.Mutex
	lists map[K][]V
}

func (t *tally[K, V]) add(key K, value V) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.lists == nil {
		t.lists = map[K][]V{}
	}
	t.lists[key] = append(t.lists[key], value)
}

func (t *tally[K, V]) of(key K) []V {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.lists[key])
}

// mocks are the model, the shop, and the application that receives the customers' answers.
type mocks struct {
	t                              *testing.T
	modelURL, shopURL, callbackURL string
	wave                           atomic.Pointer[wave]
	lastReply                      atomic.Int64 // its number

	refunds tally[order, refund]
	asked   tally[order, string] // the copies that the model told to refund the order
	replied tally[string, order] // by the name of the copy that got the model's reply
	posts   tally[string, post]  // by the mail's id
}

// A post is a delivery of the callback. One that is repeated has the same webhookID.
type post struct {
	ID, Outcome, Reply string
	webhookID          string
}

func startMocks(t *testing.T) *mocks {
	t.Helper()
	serve := func(handler http.HandlerFunc) string {
		server := httptest.NewServer(handler)
		t.Cleanup(server.Close)
		return server.URL
	}

	m := &mocks{t: t}
	m.modelURL = serve(m.serveModel)
	m.callbackURL = serve(m.serveCallback)
	m.shopURL = mcptest.New(t, mcptest.Handlers{
		"tools/list": func(r *mcptest.Request) { r.Reply(mcptest.Tools("refund")) },
		"tools/call": m.serveRefund,
	}).URL

	return m
}

// serveRefund refunds as often as it is asked to.
func (m *mocks) serveRefund(r *mcptest.Request) {
	var call refund
	if err := json.Unmarshal(r.Params.Arguments, &call); err != nil {
		m.t.Errorf("a refund with %s: %v", r.Params.Arguments, err)
	}
	m.refunds.add(call.Order, call)
	m.wave.Load().pass(inShop, visit{order: call.Order, ended: r.HTTP.Context().Done()})
	r.Reply(mcptest.Text(call.Order.receipt()))
}

func (m *mocks) serveCallback(_ http.ResponseWriter, r *http.Request) {
	p := post{webhookID: r.Header.Get("webhook-id")}
	if err := json.NewDecoder(r.Body).Decode(&p); err != nil {
		m.t.Errorf("the callback for %s: %v", p.ID, err)
	}
	m.posts.add(p.ID, p)
}

// serveModel gives each request a script of its own, which can see when the agent abandons that request.
func (m *mocks) serveModel(w http.ResponseWriter, r *http.Request) {
	script := func(request modeltest.Request) modeltest.Answer { return m.think(request, r.Context().Done()) }
	modeltest.New(llm.ChatCompletions, script).ServeHTTP(w, r)
}

// think is a naive model. It never reads `before`, so it asks for the refund in every attempt at a customer's mail.
func (m *mocks) think(r modeltest.Request, ended <-chan struct{}) modeltest.Answer {
	var turn struct {
		Events []struct {
			Type, Conversation string
			Data               json.RawMessage
		}
	}
	if err := json.Unmarshal([]byte(r.Messages[0].Content), &turn); err != nil || len(turn.Events) != 1 {
		return modeltest.Answer{Text: "I cannot read " + r.Messages[0].Content}
	}

	mail := turn.Events[0]
	v := visit{order: orderOf(m.t, mail.Conversation), from: r.Model, ended: ended}
	switch {
	case mail.Type == "job_finished":
		return m.reply(v, string(mail.Data))
	case r.Last().Role == llm.Tool:
		return m.reply(v, r.Last().Content)
	case v.order.plan().stage == lateCall:
		delete(r.Body, "stream_options") // without usage to charge, the refund is the agent's very next line
		m.wave.Load().pass(lateCall, v)
	default:
		m.wave.Load().pass(beforeCall, v)
	}

	if v.waiting() {
		m.asked.add(v.order, v.from)
	}

	return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__refund", Args: string(mail.Data)}}}
}

// numberMark separates the text of a reply from its number.
const numberMark = " #"

// reply tells the customer what the refund's result says. It numbers each reply, so that a second answer cannot pass
// for a repeated delivery of the first.
func (m *mocks) reply(v visit, result string) modeltest.Answer {
	m.wave.Load().pass(afterCall, v)
	if v.waiting() {
		m.replied.add(v.from, v.order)
	}

	number := fmt.Sprint(numberMark, m.lastReply.Add(1))
	switch {
	case strings.Contains(result, v.order.receipt()):
		return modeltest.Answer{Text: v.order.receipt() + number}
	case strings.Contains(result, `"outcome":"denied"`), strings.Contains(result, `"outcome":"unknown"`):
		return modeltest.Answer{Text: v.order.unknownNotice() + number}
	}

	return modeltest.Answer{Text: "I did not expect " + result + number}
}

func orderOf(t *testing.T, conversation string) (o order) {
	t.Helper()
	if _, err := fmt.Sscanf(conversation, "order-%d", &o); err != nil {
		t.Errorf("the conversation %q: %v", conversation, err)
	}
	return o
}
