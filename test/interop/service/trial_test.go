package service_test

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/test/interop/trialsite"
)

const companyFile = `company: {name: Shop}
servers: {shop: {url: %q, timeout: %v}}
callbacks: {site: {url: %q, secret: callback}}
roles:
  - {handle: ada, kind: human}
  - handle: support
    supervisor: ada
    concurrency: 100
    when_broken: again
    memory: {scope: conversation}
    servers: [shop]
    rules: [{tool: shop__refund, when: args.eur > 50, then: require_approval}]
    secrets: {agent: agent-token}
    runner:
      service: {url: "ws://%s/", headers: {Authorization: "Bearer ${secret:agent}"}}
      keep_alive: 1m
      timeout: 2m
`

// shopTimeout is also how long a frozen node's call counts as under way. Its order is not answered sooner.
const shopTimeout = 2 * time.Minute

// The trial has one calm wave and three with a fault, which makes 200 conversations.
const (
	calmOrders     = 32
	ordersPerFault = 56
)

type trial struct {
	trialsite.Site
	mocks   *mocks
	service *service
	fleet   *fleet

	entry *trialsite.Node // takes the requests of customers and the approver; no fault strikes it
	sent  order           // how many so far
}

// TestRefundsThroughFaults proves that each customer gets one answer and one refund, although the model repeats its
// calls and the shop would make them again. Each fault strikes when a wave of orders is waiting at every stage.
func TestRefundsThroughFaults(t *testing.T) {
	if *program == "" {
		t.Skip("this takes minutes: run `make interop ONLY=service`")
	}
	tr := &trial{Site: trialsite.New(t, *program, limit), mocks: startMocks(t)}
	tr.service = startService(tr.Site, tr.mocks.modelURL)
	tr.fleet = startFleet(tr.Site, fmt.Sprintf(companyFile, tr.mocks.shopURL, shopTimeout, tr.mocks.callbackURL, tr.service.addr))

	tr.finish(tr.begin(calmOrders))
	tr.checkAllCopiesWorked()

	tr.rollOut(tr.begin(ordersPerFault))
	tr.killHolder(tr.begin(ordersPerFault))
	tr.freezeHolder(tr.begin(ordersPerFault))

	tr.checkAllCopiesWorked()
	tr.checkRecords()
	tr.checkUsage()
	tr.fleet.audit()
	tr.checkCustomers()
}

// rollOut replaces the copies one by one. A turn that moves to another old copy is interrupted again.
func (tr *trial) rollOut(w *wave) {
	for _, c := range tr.service.copies {
		hit := slices.DeleteFunc(w.inModel(), func(v visit) bool { return v.from != c.name() })
		if len(hit) == 0 {
			tr.T.Errorf("%s has no turn to interrupt", c.name())
		}
		tr.Check(c.Stop(syscall.SIGTERM, limit))
		tr.awaitCancelled(c.name(), hit)

		c.version = "v2"
		tr.service.start(c)
		tr.service.awaitListening(c.Process, c.addr)
	}
	tr.finish(w)
}

func (tr *trial) killHolder(w *wave) {
	holder, _ := tr.fleet.holder()
	hit := w.inModel()
	holder.Kill()
	tr.awaitCancelled("the killed "+holder.ID, hit)
	tr.finish(w)

	tr.fleet.Start(holder)
	tr.fleet.AwaitReady(tr.fleet.nodes...)
}

// freezeHolder leaves the holder's connections open, so the service must notice the silence. The holder wakes up to
// calls for refunds that its successor has already made.
func (tr *trial) freezeHolder(w *wave) {
	holder, _ := tr.fleet.holder()
	hit := slices.DeleteFunc(w.inModel(), func(v visit) bool { return v.order.plan().stage == lateCall })
	tr.Check(holder.Signal(syscall.SIGSTOP))
	w.release(lateCall)
	tr.awaitCancelled("the frozen "+holder.ID, hit)
	tr.finish(w)

	tr.Check(holder.Signal(syscall.SIGCONT))
	poll.Until(tr.T, limit, pause, "the thawed node has dropped the seat", func() bool { return !tr.fleet.HoldsSeat(holder) })
	tr.fleet.AwaitReady(tr.fleet.nodes...)
}

// awaitCancelled waits until the service has abandoned these requests, which the model has not answered.
func (tr *trial) awaitCancelled(whose string, visits []visit) {
	tr.Until(fmt.Sprintf("the service has cancelled %d turns of %s", len(visits), whose), func() error {
		if i := slices.IndexFunc(visits, visit.waiting); i >= 0 {
			return fmt.Errorf("%v is still waiting for the model", visits[i].order)
		}
		return nil
	})
}

// begin sends a wave of orders, and returns when each is waiting at its stage.
func (tr *trial) begin(count order) *wave {
	const send = `mutation($id: ID!, $conversation: String, $data: JSON!) { sendMessage(handle: "support",
	  type: "task_assigned", id: $id, conversation: $conversation, data: $data, replyTo: "callback:site") { id } }`
	w := newWave(tr.T.Context(), tr.sent, count)
	tr.mocks.wave.Store(w)
	tr.sent += count
	_, tr.entry = tr.fleet.holder()

	for _, o := range w.orders {
		poll.UntilNil(tr.T, limit, pause, o.id()+" is sent", func() error {
			_, err := ask[any](tr, send, map[string]any{"id": o.id(), "conversation": o.id(), "data": o.refund()})
			return err
		})
	}
	tr.Until(fmt.Sprintf("%d orders are waiting at their stages", count), func() error {
		return errors.Join(tr.approve(w), w.inPlace())
	})

	return w
}

// finish releases a wave, and waits for its answers.
func (tr *trial) finish(w *wave) {
	w.releaseAll()
	poll.UntilNil(tr.T, shopTimeout+limit, pause, "all of them are answered", func() error {
		err := tr.approve(w)
		open := slices.DeleteFunc(slices.Clone(w.orders), func(o order) bool { return len(tr.mocks.posts.of(o.id())) > 0 })
		if len(open) > 0 {
			return errors.Join(err, fmt.Errorf("no answer for %v", open))
		}

		return nil
	})
}

// approve is as naive as the model: it would also approve a second refund of an order. It denies the refunds that wait
// only because they may be repeats.
func (tr *trial) approve(w *wave) error {
	const (
		list    = `{ jobs(handle: "support", states: [WAITING]) { edges { node { id conversation } } } }`
		approve = `mutation($id: ID!) { approveJob(id: $id) { __typename } }`
		deny    = `mutation($id: ID!) { denyJob(id: $id, reason: "it may have been made") { __typename } }`
	)
	waiting, err := ask[struct {
		Jobs client.Page[struct{ ID, Conversation string }]
	}](tr, list, nil)
	if err != nil {
		return err
	}

	for _, job := range waiting.Jobs.Nodes() {
		o := orderOf(tr.T, job.Conversation)
		decide := approve
		if !o.plan().approval {
			decide = deny
		} else if w.stops(withApprover, visit{order: o}) {
			continue
		}

		if _, err := ask[any](tr, decide, map[string]any{"id": job.ID}); err != nil {
			return err
		}
	}

	return nil
}

func ask[T any](tr *trial, query string, variables map[string]any) (T, error) {
	return client.Ask[T](tr.T.Context(), tr.entry.Admin, query, variables)
}
