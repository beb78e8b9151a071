package turn

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// errMadeWay ends a look back early: it comes again.
var errMadeWay = errors.New("the seat has something else to do")

// Reflecting returns a worker like w for the seats' reflect mailboxes, whose agents and tools are
// others. The completion ledger and the seats' memory hear nothing of these turns (K4).
func (w Worker) Reflecting(agents Agents, tools func(ctx context.Context, handle string) []tool.Tool) *Worker {
	w.Agents, w.Tools, w.Ledger = agents, tools, unledgered{w.Ledger}
	w.Takes = func(mailType string) bool { return mailType == events.ReflectionDue }
	w.Memory, w.Runs, w.Unrecorded, w.Jobs, w.Scope, w.Records = nil, nil, nil, nil, nil, nil
	w.Cancelled = nil
	return &w
}

// errUnledgered says that the ledger keeps no record of such work.
var errUnledgered = errors.New("the ledger does not record these turns")

// unledgered is a ledger that records only what is set aside.
type unledgered struct{ Ledger }

// Completed implements Ledger.
func (unledgered) Completed(context.Context, string, string) (events.TurnCompleted, bool, error) {
	return events.TurnCompleted{}, false, nil
}

// Complete implements Ledger.
func (unledgered) Complete(context.Context, commands.Tenure, events.TurnCompleted) error {
	return errUnledgered
}

// Skipped implements Ledger.
func (unledgered) Skipped(context.Context, commands.Tenure, string, events.SkipReason, string) error {
	return nil
}

// reflection is a turn on the reflect mailbox. It runs beside the seat's loop, which keeps watching for other
// work, and it owns its mailbox until it is done.
type reflection struct {
	box     *mailbox
	preempt context.CancelCauseFunc
	done    chan disposition // one slot
}

// reflect starts a reflection, if the mailbox has one.
func (b *inbox) reflect(ctx context.Context, box *mailbox) disposition {
	found, v := box.fetch(ctx, false)
	if v != proceed {
		return v
	}
	ctx, preempt := context.WithCancelCause(ctx)
	r := &reflection{box, preempt, make(chan disposition, 1)}
	b.reflection = r
	go func() {
		ctx, done := b.watched(ctx)
		v := box.process(ctx, found)
		done()
		r.done <- v
	}()
	return proceed
}

// reflected takes the mailbox back from the reflection that has ended.
func (b *inbox) reflected(ctx context.Context, v disposition) {
	r := b.reflection
	r.preempt(nil)
	b.reflection = nil
	if v == acked {
		r.box.look() // it may have asked for another
	}
	b.apply(ctx, r.box, v)
}

// notePending keeps track of how long the reflect mailbox has had work that is due.
func (s *loopState) notePending(b boxState, now time.Time) {
	switch {
	case !b.New && !b.Unknown && (b.Due.IsZero() || b.Due.Sub(now) > time.Second): // a preempted one is due again within that
		s.Pending, s.SliceEnd = time.Time{}, time.Time{}
	case s.Pending.IsZero():
		s.Pending = now
	}
}
