package channeltest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
)

var errLost = errors.New("channeltest: no response")

// A storeFault fails every store, after or before it has taken effect.
type storeFault struct{ stored, kills bool }

// fleet is what outlives a node: the mailbox, the journal, and the faults to come.
type fleet struct {
	Subject
	t       *testing.T
	journal Journal
	node    *node
	traits  channel.Traits
	running sync.WaitGroup

	mu      sync.Mutex // guards what follows
	mail    []events.Mail
	fault   *storeFault
	loss    Loss
	killAt  int    // steps until the node is killed; 0 for never
	arrived int    // sends that took effect
	taken   string // the conversation that a person has
}

func (f *fleet) stop() {
	if f.node != nil {
		f.node.kill()
	}
	f.running.Wait()
	synctest.Wait()
}

// restart kills the node and starts its successor.
func (f *fleet) restart() {
	f.stop()
	n := &node{fleet: f}
	n.ctx, n.kill = context.WithCancel(f.t.Context())
	n.Channel = f.Start(n.ctx, n.store)
	n.router = &channel.Router{
		Outbox: channel.NewOutbox(n, slog.New(slog.DiscardHandler)),
		Role:   func(context.Context, string) (company.Role, bool) { return f.Role, true },
		Fence:  func(string, uint64) error { return n.ctx.Err() },

		UnlessTaken: f.unlessTaken,
	}
	n.router.Add(n)
	f.node, f.traits = n, n.Traits()
	f.running.Go(func() { _ = n.router.Outbox.Run(n.ctx) })
}

func (f *fleet) failStore(fault *storeFault) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.fault = fault
}

func (f *fleet) plan(loss Loss, killAt int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.loss, f.killAt = loss, killAt
}

// give gives a conversation to a person, and any other back to the agent.
func (f *fleet) give(conversation string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.taken = conversation
}

func (f *fleet) unlessTaken(_ context.Context, seat, conversation string, begin func() error) error {
	f.mu.Lock()
	taken := f.taken != "" && f.taken == conversation && seat == f.Role.Handle
	f.mu.Unlock()
	if taken {
		return job.ErrTaken
	}
	return begin()
}

func (f *fleet) stored() []events.Mail {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.mail)
}

// unrecorded counts the sends that arrived without the journal learning of it.
func (f *fleet) unrecorded() int {
	f.mu.Lock()
	defer f.mu.Unlock()
	if lost := f.journal.attempts() - 1; f.arrived-1 > lost || lost > 2 {
		f.t.Errorf("one loss and one kill led to %d attempts and %d messages", lost+1, f.arrived)
	}
	return f.arrived - 1
}

// receive has the sender say its nth message, and returns the mail that this is.
func (f *fleet) receive(n int) events.Mail {
	f.t.Helper()
	if f.Say == nil {
		return events.Mail{ID: fmt.Sprint("mail-", n), Baggage: events.Baggage{ReplyTo: f.To}}
	}
	if !f.Say(n) {
		f.t.Fatalf("message %d was not acknowledged", n)
	}
	// Messages come in order, so the nth has the nth id. A channel may drop a repeat by itself.
	var distinct []events.Mail
	for _, m := range f.stored() {
		if i := slices.IndexFunc(distinct, func(d events.Mail) bool { return d.ID == m.ID }); i >= 0 {
			distinct[i] = m
		} else {
			distinct = append(distinct, m)
		}
	}
	if len(distinct) < n || len(distinct) > 2 {
		f.t.Fatalf("message %d was acknowledged, and the mailbox has %d ids", n, len(distinct))
	}
	m := distinct[n-1]
	if m.Handle != f.Role.Handle || m.ID == "" || f.node.router.Audience(f.Role, m.Baggage.ReplyTo) == "" {
		f.t.Fatalf("the mail lacks its seat, an id or a reply address of its channel: %+v", m)
	}
	return m
}

func (f *fleet) reply(m events.Mail, text string) turn.Delivery {
	d := turn.Delivery{ReplyTo: m.Baggage.ReplyTo, Conversation: cmp.Or(m.Conversation, "c"), Completion: events.TurnCompleted{
		Handle: f.Role.Handle, EventID: m.ID, EventIDs: []string{m.ID}, Outcome: events.OutcomeDone, Reply: []byte(strconv.Quote(text)),
	}}
	d.Tenure.Lease.ID = f.Role.Handle
	return d
}

// personsReply is what a taking delivers. Its id is the job's, and no channel has seen it.
func (f *fleet) personsReply(m events.Mail, text string) turn.Delivery {
	m.ID = job.NextReplyID(job.NewTaking(f.Role.Handle, events.RowKey("taking"), m.Conversation, job.CustomerOf(m, m.Time), "olga", "olga", time.Now()))
	d := f.reply(m, "")
	d.Person, d.Completion.Reply = "olga", fmt.Appendf(nil, `{"text":%q,"by":"olga"}`, text)
	return d
}

// killedWhile offers d once, and waits for the kill that is planned.
func (f *fleet) killedWhile(d turn.Delivery) {
	f.t.Helper()
	_, _ = f.node.router.Deliver(f.node.ctx, d) // the successor learns the outcome
	if retry.Sleep(f.node.ctx, time.Hour) {
		f.t.Fatal("the post has fewer steps than the suite counts on")
	}
	f.stop()
}

// deliver offers d until it has ended, as the seat's holders do.
func (f *fleet) deliver(d turn.Delivery) {
	f.t.Helper()
	for began := time.Now(); time.Since(began) < time.Hour; {
		again, failed := f.node.router.Deliver(f.node.ctx, d)
		switch {
		case f.node.ctx.Err() != nil:
			f.restart()
		case failed != nil:
			f.t.Fatalf("the post was given up: %v", failed)
		case again.IsZero():
			return
		default:
			retry.Sleep(f.t.Context(), time.Until(again))
		}
	}
	f.t.Fatal("the post did not end within an hour")
}

func (f *fleet) expect(want ...string) {
	f.t.Helper()
	synctest.Wait()
	if got := f.Received(); !slices.EqualFunc(got, want, strings.Contains) {
		f.t.Errorf("the recipient has %q, want %q", got, want)
	}
}

// A node stands between the outbox and both its journal and its channel. Once killed it has no effect on either.
type node struct {
	channel.Channel
	fleet  *fleet
	ctx    context.Context
	kill   context.CancelFunc
	router *channel.Router
}

// step counts a step, and fails if the node is dead.
func (n *node) step() error {
	n.fleet.mu.Lock()
	defer n.fleet.mu.Unlock()
	if n.ctx.Err() == nil {
		if n.fleet.killAt--; n.fleet.killAt == 0 {
			n.kill()
		}
	}
	return n.ctx.Err()
}

// between makes a call between two steps.
func (n *node) between(call func() (string, error)) (string, error) {
	if err := n.step(); err != nil {
		return "", err
	}
	result, err := call()
	if err := n.step(); err != nil {
		return "", err
	}
	return result, err
}

func (n *node) store(_ context.Context, m events.Mail) (uint64, error) {
	f := n.fleet
	f.mu.Lock()
	defer f.mu.Unlock()
	if n.ctx.Err() == nil && (f.fault == nil || f.fault.stored) {
		f.mail = append(f.mail, m)
	}
	if f.fault != nil && f.fault.kills {
		n.kill()
	}
	if f.fault != nil || n.ctx.Err() != nil {
		return 0, errLost
	}
	return uint64(len(f.mail)), nil
}

func (n *node) LastReplyStep(ctx context.Context, of events.ReplyBody) (events.Event, error) {
	if err := n.ctx.Err(); err != nil {
		return nil, err
	}
	return n.fleet.journal.LastReplyStep(ctx, of)
}

func (n *node) RecordReplyStep(ctx context.Context, step events.Event) error {
	_, err := n.between(func() (string, error) { return "", n.fleet.journal.RecordReplyStep(ctx, step) })
	return err
}

func (n *node) Find(ctx context.Context, p channel.Post) (string, error) {
	message, err := n.between(func() (string, error) { return n.Channel.Find(ctx, p) })
	if errors.Is(err, errors.ErrUnsupported) {
		n.fleet.t.Error("a channel that looks posts up needs a Find of its own")
	}

	return message, err
}

func (n *node) Send(ctx context.Context, p channel.Post) (string, error) {
	return n.between(func() (string, error) {
		f := n.fleet
		f.mu.Lock()
		loss := f.loss
		if f.loss = 0; loss != LoseRequest {
			f.arrived++
		}
		f.mu.Unlock()
		switch {
		case loss == 0:
		case f.Lose != nil:
			f.Lose(loss)
		case loss == LoseRequest:
			return "", errLost
		default:
			_, _ = n.Channel.Send(ctx, p)
			return "", errLost
		}
		return n.Channel.Send(ctx, p)
	})
}
