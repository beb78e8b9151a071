package damage_test

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltest"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient/mcptest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

// pausedSeat keeps its mail waiting, so that MAIL always has something to lose.
const pausedSeat = "later"

var seats = []string{"north", "south", "west", pausedSeat}

// An order is one mail, in a conversation of its own. Its turn stores a note, and then makes one call.
type order int

func (o order) id() string   { return fmt.Sprint("order-", int(o)) }
func (o order) seat() string { return seats[int(o)%len(seats)] }

// needsApproval is rare enough that no seat gets more than the 100 ended jobs that it keeps, up to 3,600 orders.
func (o order) needsApproval() bool { return o%9 == 0 && o.seat() != pausedSeat }

// request is the data of a mail, and the arguments of its call.
type request struct {
	Order order  `json:"order"`
	Text  string `json:"text,omitempty"`
}

// A record has one kind of thing that the fleet has acknowledged or done. It is safe for concurrent use.
type record[T any] struct {
	mu    sync.Mutex
	items []T
}

func (r *record[T]) add(item T) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.items = append(r.items, item)
}

func (r *record[T]) all() []T {
	r.mu.Lock()
	defer r.mu.Unlock()

	return slices.Clone(r.items)
}

// A shop is the world outside the fleet: a tool server, a model, and what they and the customers were told.
type shop struct {
	url string // of the tool server

	orders    atomic.Int64   // the newest
	mail      record[order]  // that was acknowledged
	approvals record[string] // ids of the jobs whose approval was acknowledged
	notes     record[string] // ids of the rows that the model was told are stored
	calls     record[order]  // as they arrived
}

func newShop(t *testing.T) *shop {
	t.Helper()
	s := &shop{}
	s.url = mcptest.New(t, mcptest.Handlers{
		"tools/list": func(r *mcptest.Request) { r.Reply(mcptest.Tools("ship", "refund")) },
		"tools/call": func(r *mcptest.Request) {
			var call request
			if err := json.Unmarshal(r.Params.Arguments, &call); err != nil {
				t.Errorf("a call with %s: %v", r.Params.Arguments, err)
			}
			s.calls.add(call.Order)

			retry.Sleep(r.HTTP.Context(), rand.N(400*time.Millisecond)) // so that faults meet calls under way
			r.Reply(mcptest.Text("done"))
		},
	}).URL

	return s
}

const (
	companyFile = `company: {name: Shop}
providers: {mock: {api: openai-chat, url: %q}}
servers: {shop: {url: %q, timeout: 10s}}
roles:
`
	deskRole = `  - handle: %s
    concurrency: 8
    servers: [shop]
    approve: [shop__refund]
    memory: {scope: conversation}
    learning: {by: none}
    runner: {model: {provider: mock, name: mock, prompt: Serve the order.}}
`
)

// company starts the model, and returns the file of a company that uses it.
func (s *shop) company(t *testing.T) string {
	t.Helper()
	provider := httptest.NewServer(modeltest.New(llm.ChatCompletions, s.answer))
	t.Cleanup(provider.Close)

	text := fmt.Appendf(nil, companyFile, provider.URL+"/v1", s.url)
	for _, seat := range seats {
		text = fmt.Appendf(text, deskRole, seat)
	}

	return string(text)
}

// notingOrder begins the id of the call that stores a note. The order's number follows.
const notingOrder = "noting-"

// answer is the model. It never asks for a call twice in one attempt, so a repeated call is the fleet's fault.
func (s *shop) answer(r modeltest.Request) modeltest.Answer {
	last := r.Last()
	if o, err := strconv.Atoi(strings.TrimPrefix(last.CallID, notingOrder)); err == nil {
		return s.afterNote(order(o), last.Content)
	}

	var turn struct {
		Events []struct {
			Type string
			Data request
		}
	}
	err := json.NewDecoder(strings.NewReader(last.Content)).Decode(&turn)
	if err != nil || len(turn.Events) == 0 || turn.Events[0].Type != "task_assigned" {
		return modeltest.Answer{Text: "Done."}
	}

	mail := turn.Events[0].Data
	note := fmt.Sprintf(`{"text":"The customer of %s wrote: %s"}`, mail.Order.id(), mail.Text)

	return modeltest.Answer{Calls: []modeltest.Call{{Name: "remember", Args: note, ID: fmt.Sprint(notingOrder, int(mail.Order))}}}
}

func (s *shop) afterNote(o order, result string) modeltest.Answer {
	var note struct{ ID, State string }
	if json.Unmarshal([]byte(result), &note) == nil && note.State == "stored" {
		s.notes.add(note.ID)
	}

	tool := "shop__ship"
	if o.needsApproval() {
		tool = "shop__refund"
	}

	return modeltest.Answer{Calls: []modeltest.Call{{Name: tool, Args: fmt.Sprintf(`{"order":%d}`, o)}}}
}

func (s *shop) newOrder() order { return order(s.orders.Add(1)) }

// send makes one attempt to send an order's mail.
func (s *shop) send(ctx context.Context, api *client.Client, o order, sender, text string) error {
	const send = `mutation($seat: ID!, $data: JSON!, $id: ID!, $conversation: String, $sender: String) {
	  sendMessage(handle: $seat, type: "task_assigned", data: $data, id: $id, conversation: $conversation,
	    sender: {platform: "site", id: $sender}) { id } }`
	variables := map[string]any{"seat": o.seat(), "id": o.id(), "conversation": o.id(), "sender": sender, "data": request{o, text}}
	if _, err := client.Ask[any](ctx, api, send, variables); err != nil {
		return err
	}
	s.mail.add(o)

	return nil
}

// approveAll makes one attempt to approve each refund that waits. A shipment waits only if it may be a repeat, and is denied.
func (s *shop) approveAll(ctx context.Context, api *client.Client) {
	type waiting struct {
		Jobs client.Page[struct{ ID, Tool string }]
	}
	got, err := client.Ask[waiting](ctx, api, `{ jobs(states: [WAITING]) { edges { node { id tool } } } }`, nil)
	if err != nil {
		return
	}

	for _, job := range got.Jobs.Nodes() {
		decision := map[string]any{"id": job.ID, "reason": "a trial"}
		if job.Tool != "shop__refund" {
			_, _ = api.Operate(ctx, "denyJob", decision) // else the next attempt denies it
		} else if _, err := api.Operate(ctx, "approveJob", decision); err == nil {
			s.approvals.add(job.ID)
		}
	}
}

// anyAPI may be called from any goroutine. The server that it returns may be down.
func (f *fleet) anyAPI() *client.Client { return f.servers[rand.N(len(f.servers))].Admin }

// keepDoing calls do again and again, with pauses of up to two seconds, until stop is called or the test ends.
func (f *fleet) keepDoing(workers int, do func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(f.T.Context())
	var working sync.WaitGroup
	for range workers {
		working.Go(func() {
			for retry.Sleep(ctx, rand.N(2*time.Second)) {
				do(ctx)
			}
		})
	}

	stop = func() {
		cancel()
		working.Wait()
	}
	f.T.Cleanup(stop)

	return stop
}

// keepApproving approves calls until the test ends.
func (f *fleet) keepApproving() {
	f.keepDoing(1, func(ctx context.Context) { f.shop.approveAll(ctx, f.anyAPI()) })
}

// keepOrdering sends about two mails a second. Each is repeated until a server acknowledges it.
func (f *fleet) keepOrdering() (stop func()) {
	return f.keepDoing(2, func(ctx context.Context) {
		o := f.shop.newOrder()
		for f.shop.send(ctx, f.anyAPI(), o, o.id(), "Please hurry.") != nil {
			if !retry.Sleep(ctx, trialsite.Pause) {
				return
			}
		}
	})
}

// orderOfEachKind has a customer send mail to every seat, some of which needs an approval.
func (f *fleet) orderOfEachKind(sender, text string) {
	f.T.Helper()
	var unsent []order
	for range 3 * len(seats) {
		unsent = append(unsent, f.shop.newOrder())
	}

	f.await("the mail of "+sender+" is acknowledged", func() error {
		for ; len(unsent) > 0; unsent = unsent[1:] {
			if err := f.shop.send(f.T.Context(), f.anyAPI(), unsent[0], sender, text); err != nil {
				return err
			}
		}

		return nil
	})
}
