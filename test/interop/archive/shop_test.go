package archive_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

// A desk is a seat, and the person who approves its refunds.
type desk struct{ seat, approver string }

var desks = []desk{{"north", "ada"}, {"south", "bob"}, {"west", "ada"}}

// An order's number determines its customer, and everything that the archive must say about its refund.
type order int

// Each customer's text, address and name contain one of these.
const (
	textMarker    = "quokka-teapot"
	addressMarker = "wombat-lane"
	nameMarker    = "Zephyrine"
)

func (o order) desk() desk      { return desks[int(o)%len(desks)] }
func (o order) eur() int        { return 5 + int(o)%90 }
func (o order) text() string    { return fmt.Sprintf("my %s-%d-broke", textMarker, o) }
func (o order) address() string { return fmt.Sprintf("c%d@%s.example", o, addressMarker) }

// refund is the arguments of a call. The archive keeps all but the note.
type refund struct {
	Order order  `json:"order"`
	EUR   int    `json:"eur"`
	Note  string `json:"note"`
}

// askForRefund is a model that passes a customer's mail on to the shop, and makes no other call.
func askForRefund(r modeltest.Request) modeltest.Answer {
	var turn struct {
		Events []struct {
			Type string
			Data json.RawMessage
		}
	}
	err := json.NewDecoder(strings.NewReader(r.Last().Content)).Decode(&turn)
	if err != nil || len(turn.Events) == 0 || turn.Events[0].Type != "task_assigned" {
		return modeltest.Answer{Text: "Done, " + nameMarker + "."}
	}
	return modeltest.Answer{Calls: []modeltest.Call{{Name: "shop__refund", Args: string(turn.Events[0].Data)}}}
}

// A shop notes each refund as it arrives and answers late, so that faults meet calls under way.
type shop struct {
	*mcptest.Server
	mu       sync.Mutex
	refunded []order
	finished bool
}

func newShop(t *testing.T) *shop {
	t.Helper()
	s := &shop{}
	s.Server = mcptest.New(t, mcptest.Handlers{
		"tools/list": func(r *mcptest.Request) { r.Reply(mcptest.Tools("refund")) },
		"tools/call": func(r *mcptest.Request) {
			var call refund
			if err := json.Unmarshal(r.Params.Arguments, &call); err != nil || !strings.Contains(call.Note, textMarker) {
				t.Errorf("a refund with %s: %v", r.Params.Arguments, err)
			}
			if !s.accept(call.Order) {
				r.Reply(`{"content":[],"isError":true}`)
				return
			}

			retry.Sleep(r.HTTP.Context(), rand.N(400*time.Millisecond))
			r.Reply(mcptest.Text("refunded: " + call.Note))
		},
	})

	return s
}

func (s *shop) accept(o order) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.finished {
		s.refunded = append(s.refunded, o)
	}
	return !s.finished
}

// finish returns all refunded orders. Later calls fail.
func (s *shop) finish() []order {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.finished = true
	return s.refunded
}

func (s *shop) orders() []order {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.refunded)
}

const (
	companyFile = `company: {name: Shop}
providers: {mock: {api: openai-chat, url: %q}}
servers: {shop: {url: %q, timeout: 10s}}
archive: {keep: {shop__refund: [eur, order]}}
roles:
  - {handle: ada, kind: human}
  - {handle: bob, kind: human}
`
	deskRole = `  - handle: %s
    supervisor: %s
    concurrency: 50
    servers: [shop]
    approve: [shop__refund]
    memory: {scope: sender}
    runner: {model: {provider: mock, name: mock, prompt: Refund what is broken.}}
`
)

// company starts a model, and returns the file of a company that uses it and the shop.
func (s *shop) company(t *testing.T) string {
	t.Helper()
	provider := httptest.NewServer(modeltest.New(llm.ChatCompletions, askForRefund))
	t.Cleanup(provider.Close)
	text := fmt.Appendf(nil, companyFile, provider.URL+"/v1", s.URL)
	for _, d := range desks {
		text = fmt.Appendf(text, deskRole, d.seat, d.approver)
	}
	return string(text)
}

// traffic is customers and approvers. Customers write while the shop has seen fewer refunds than the goal.
type traffic struct {
	fleet    *fleet
	shop     *shop
	goal     atomic.Int64
	orders   atomic.Int64
	down     atomic.Pointer[trialsite.Node] // which a load balancer would avoid
	failure  atomic.Pointer[error]          // the newest, to explain a wait that fails
	approved sync.Map                       // ids of jobs
	stop     func()
}

func startTraffic(f *fleet, s *shop) *traffic {
	ctx, cancel := context.WithCancel(f.T.Context())
	var working sync.WaitGroup
	tr := &traffic{fleet: f, shop: s, stop: func() { cancel(); working.Wait() }}
	tr.failure.Store(new(error))
	f.T.Cleanup(tr.stop)

	for range max(6, min(100, *callCount/10)) {
		working.Go(func() {
			for retry.Sleep(ctx, rand.N(pause)) {
				if len(s.orders()) < int(tr.goal.Load()) {
					tr.complain(ctx, order(tr.orders.Add(1)))
				}
			}
		})
	}
	for _, d := range desks {
		working.Go(func() {
			for retry.Sleep(ctx, 2*time.Second) { // a list reads all jobs of its seat
				tr.approveAll(ctx, d)
			}
		})
	}

	return tr
}

// ask sends a request to any node that is up. Requests fail during faults, and their callers repeat them.
func ask[T any](ctx context.Context, tr *traffic, who, query string, variables map[string]any) (T, error) {
	down := tr.down.Load()
	up := slices.DeleteFunc(slices.Clone(tr.fleet.nodes), func(n *trialsite.Node) bool { return n == down })
	got, err := client.Ask[T](ctx, tr.fleet.clients[up[rand.N(len(up))]][who], query, variables)
	if err != nil {
		tr.failure.Store(&err)
	}
	return got, err
}

// complain sends a customer's mail, and waits for her refund. She gives up, since a kill can lose a call.
func (tr *traffic) complain(ctx context.Context, o order) {
	const send = `mutation($seat: ID!, $data: JSON!, $id: ID!, $address: String, $name: String) {
	  sendMessage(handle: $seat, type: "task_assigned", data: $data, id: $id, conversation: $address,
	    sender: {platform: "site", id: $address, name: $name}) { id } }`
	variables := map[string]any{
		"seat": o.desk().seat, "id": fmt.Sprint(addressMarker, "-", o), "address": o.address(), "name": nameMarker,
		"data": refund{Order: o, EUR: o.eur(), Note: o.text() + ", says " + nameMarker + ", " + o.address()},
	}

	sent := false
	_ = poll.For(ctx, 30*time.Second, pause, func() error {
		if !sent {
			_, err := ask[any](ctx, tr, "admin", send, variables)
			sent = err == nil
		}
		if !slices.Contains(tr.shop.orders(), o) {
			return errors.New("no refund yet")
		}
		return nil
	})
}

func (tr *traffic) approveAll(ctx context.Context, d desk) {
	const (
		list    = `query($seat: ID!) { jobs(handle: $seat, states: [WAITING]) { edges { node { id } } } }`
		approve = `mutation($id: ID!, $reason: String) { approveJob(id: $id, reason: $reason) { __typename } }`
	)
	type waiting struct {
		Jobs client.Page[struct{ ID string }]
	}
	got, _ := ask[waiting](ctx, tr, d.approver, list, map[string]any{"seat": d.seat})

	var approving sync.WaitGroup
	for _, job := range got.Jobs.Nodes() {
		if _, done := tr.approved.Load(job.ID); done {
			continue
		}
		approving.Go(func() {
			_, err := ask[any](ctx, tr, d.approver, approve, map[string]any{"id": job.ID, "reason": nameMarker + " is right"})
			if err == nil {
				tr.approved.Store(job.ID, true)
			}
		})
	}
	approving.Wait()
}

// refund waits until the shop has seen that share of the trial's calls more. Others are under way when it returns.
func (tr *traffic) refund(percent int) {
	goal := len(tr.shop.orders()) + (*callCount*percent+99)/100
	tr.goal.Store(int64(goal + *callCount/100))
	tr.fleet.Until(fmt.Sprintf("the shop has seen %d refunds", goal), func() error {
		if got := len(tr.shop.orders()); got < goal {
			return errors.Join(fmt.Errorf("it has seen %d", got), *tr.failure.Load())
		}
		return nil
	})
}
