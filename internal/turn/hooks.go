package turn

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/mail/idowner"
)

// Delivery is a message for the reply address of some work. It may be offered more than once, and by several nodes.
type Delivery struct {
	Tenure       commands.Tenure
	ReplyTo      string
	For          string // the id of the mail that named a callback as ReplyTo
	Conversation string // of the work
	Chain        string // likewise
	// Completion has the reply, unless the work failed. The last of its EventIDs identifies the message.
	Completion events.TurnCompleted
	Notice     bool   // the work waits for a person, and has no reply yet
	Escalated  bool   // it does so because a person is to answer the customer herself
	Person     string // who wrote the reply; "" for the agent
	// OwedSince is a time before which no node can have sent the post. A restored fleet looks for the older posts first.
	OwedSince time.Time

	// Clear, if not nil, orders the post with the others of its conversation: it may be sent only while the error is nil. The
	// post's time limit counts from since at the earliest. Clear does not block.
	Clear   func() (since time.Time, _ error)
	Written time.Time // set with Clear
}

// Waiting returns why a seat on this node starts no turn for now, or nil.
func (x *Inboxes) Waiting(handle string) *runner.WaitError {
	if b := x.of(handle); b != nil {
		if wait := b.gate.wait.Load(); wait != nil && time.Now().Before(wait.Until) {
			return wait
		}
		return x.worker.serviceWait(handle) // nothing renews the gate's wait while a turn runs
	}
	return nil
}

// readinessOf returns the hook that admits an attempt. The reply of a run that is paid for does not wait for tokens or dollars. If
// such an attempt asks for a launch after all, that is admitted by Ready.
//
// While the seat waits at a cap, it asks again every few seconds, and each time the results of its jobs go first.
func (w *Worker) readinessOf(a *attempt) func(context.Context, string) error {
	free := a.due != nil && a.agent.Runner.Traits().ResumesForFree
	if free && w.readyForFree != nil {
		return w.readyForFree
	}

	return w.Ready
}

// passes asks a hook such as Worker.Ready, which may be nil, whether the seat may start something.
func (b *mailbox) passes(ctx context.Context, ready func(context.Context, string) error) bool {
	if ready == nil {
		return true
	}
	err := ready(ctx, b.seat())
	if err != nil {
		wait := &runner.WaitError{Why: err.Error()}
		errors.As(err, &wait)
		b.gate.waitFor(*wait)
	}
	return err == nil
}

// waitFor makes the seat wait, at least briefly: a time in the past must not make its loop spin.
func (g *gate) waitFor(wait runner.WaitError) {
	if soonest := time.Now().Add(readAgain); wait.Until.Before(soonest) {
		wait.Until = soonest
	}
	g.wait.Store(&wait)
}

// Hooks are what the modules of a node add to its turns. They are set before the worker starts, and only read after
// that. A worker must run without any of them.
type Hooks struct {
	// Health is told how the calls of servers' tools went, and of mail that the event log has lost.
	Health health.Reporter
	// ServiceOutage returns why a seat's service cannot be reached, or nil. It does not block.
	ServiceOutage func(handle string) error
	// ParkedOwner returns the owner of the parked mail with that id, if there is one that lay before a position.
	// The caller holds the seat at epoch.
	ParkedOwner func(ctx context.Context, handle string, epoch uint64, id string, before uint64) (_ mailid.Owner, parked bool, _ error)
	// Digests tell a repeat of completed mail from other mail with its id.
	Digests idowner.Digests
	// Retry brings inbox mail that has had an attempt up to date with the company. It does not block.
	Retry RefreshFunc
	// NoOpening reports whether a seat's role wants nothing of its memory at the start of a turn. It does not block.
	NoOpening func(handle string) bool
	// Journals reports whether a seat's runner has that trait. It does not block.
	Journals func(handle string) bool

	// Hider returns what removes the node's secrets from what a program reports about itself, or nil.
	Hider func() func(string) string
}
