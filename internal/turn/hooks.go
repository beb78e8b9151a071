package turn

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
)

// WaitError makes a seat start no turn until a time, without spending attempts. Worker.Ready returns it before an
// attempt. If a runner returns it, the attempt is refunded, and the same mail runs again knowing its earlier calls.
type WaitError struct {
	Until time.Time
	Why   string
	// Harmless says that the agent has done nothing, so that even one that acts without calls may run again.
	Harmless bool
	// Limit, if positive, is how often such errors may cut the same mail short. Then it is parked with Reason.
	Limit  int
	Reason string

	expected time.Time // when the wait is likely to end, if Until is only when to ask again
	capped   bool      // a budget has no room
	yields   bool      // when it is over, other conversations go first
	alone    bool      // only the mail's conversation waits; with a zero Until, for the backoff of its cuts
}

func (e *WaitError) Error() string { return e.Why }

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

	// Clear, if not nil, orders the post with the others of its conversation: it may be sent only while the error is nil. The
	// post's time limit counts from since at the earliest. Clear does not block.
	Clear   func() (since time.Time, _ error)
	Written time.Time // set with Clear
}

// Waiting returns why a seat on this node starts no turn for now, or nil.
func (x *Inboxes) Waiting(handle string) *WaitError {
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
	runner, tells := a.agent.Runner.(interface{ ResumesForFree() bool })
	free := a.due != nil && tells && runner.ResumesForFree()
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
		wait := &WaitError{Why: err.Error()}
		errors.As(err, &wait)
		b.gate.waitFor(*wait)
	}
	return err == nil
}

// waitFor makes the seat wait, at least briefly: a time in the past must not make its loop spin.
func (g *gate) waitFor(wait WaitError) {
	if soonest := time.Now().Add(readAgain); wait.Until.Before(soonest) {
		wait.Until = soonest
	}
	g.wait.Store(&wait)
}
