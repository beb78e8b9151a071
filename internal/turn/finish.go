package turn

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// finish performs the steps of an outcome. It stops at a step that leaves the mail to another try or another node.
func (w *Worker) finish(ctx context.Context, a *attempt, o outcome) (v disposition) {
	a.c = a.completion(o)
	a.c.DigestsByID = w.Hooks.Digests.Of(context.WithoutCancel(ctx), mailOf(a.todo)...)
	a.logEnding(o)
	for _, s := range o.Steps {
		if v = w.perform(ctx, a, o, s); v != proceed && v != nakked && v != held {
			if s == stepCommit { // the turn runs again
				o.Ending = EndFailed
			}
			break
		}
	}
	w.ended(o.Ending, a.turn)
	if o.Ending == EndCompleted { // only now, so that whoever reads the line finds the completion
		a.log.Info(logTurnCompleted, "attempts", a.turn.Attempt, "took", time.Since(a.turn.Began))
	}
	return v
}

func (w *Worker) perform(ctx context.Context, a *attempt, o outcome, s step) disposition {
	m, seqs := a.box.m, seqsOf(a.todo)
	switch s {
	case stepFail:
		_, early := a.box.early[seqs[0]]
		return w.record(ctx, m, commands.Settlement{Nak: seqs, Free: early, Why: a.err.Error()}, nakked)
	case stepRefund:
		return w.record(ctx, m, commands.Settlement{Nak: seqs, Free: true}, nakked)
	case stepInterrupt:
		a.interrupt()
		e := commands.Settlement{Nak: seqs, Free: true, Interrupted: true, Cut: a.wait.Limit > 0}
		failure, _ := aggregates.Failure(a.box.cursor(), seqs[0])
		failing := !failure.At.IsZero() // an attempt that was cut off has no timestamp
		// Being cut short is no failure, but mail that has failed before must not go on showing that earlier cause.
		if !e.Cut || failing || slices.Contains(o.Steps, stepAbandon) {
			e.Why = a.wait.Why
		}
		return w.record(ctx, m, e, held)
	case stepSuspend:
		return w.record(ctx, m, commands.Settlement{Nak: seqs, Free: true, Interrupted: true}, held)
	case stepAwait:
		a.noteAwaitedCall(0)
	case stepAbandon:
		return w.abandon(ctx, a, cmp.Or(a.wait.Reason, a.wait.Why))
	case stepLeave:
		return deferred
	case stepCommit:
		return w.commit(ctx, a)
	case stepLaunch:
		a.jobs.Launch(ctx)
	case stepAnswer:
		a.c.Unanswered = !w.answer(ctx, m.Tenure, a.turn.Questions, a.turn.Baggage, a.c)
	case stepRemember:
		w.remember(ctx, m.Tenure, a.remembered(), a.c)
	case stepComplete:
		a.box.worked = slices.Max(a.c.EventIDs) // the one that is recorded last
		a.recorded = w.complete(ctx, m, a.c)
	case stepReport:
		for _, id := range a.c.EventIDs {
			w.report(ctx, m, id, o.Skip, "") // the completion says why
		}
	case stepSettle:
		return w.settle(ctx, a)
	}
	return proceed
}

// completion returns what the ledger is to record.
func (a *attempt) completion(o outcome) events.TurnCompleted {
	t := a.box.m.Tenure
	c := events.TurnCompleted{
		Handle: a.turn.Seat, EventIDs: idsOf(a.todo), WorkKey: a.turn.WorkKey, Epoch: t.Epoch, Owner: t.Owner,
		Outcome: o.Recorded, Attempts: a.turn.Attempt, Origins: originsOf(a.todo), Detail: a.detail(),
	}
	switch o.Recorded {
	case events.OutcomeDone:
		c.Reply, c.Next = a.final, a.next
		if err := storable(c.Reply); err != nil {
			c.Reply, c.Why = nil, err.Error()
			a.log.Warn(logReplyDropped, keyErr, err)
		} else if c.Next == "" {
			c.AlsoAnswered = a.turn.AlsoAnswered
		}
	case events.OutcomeStopped:
		c.Why = runner.ErrStoppedByPerson.Error()
		if why := a.turn.flight.cancelled.Load(); why != nil {
			c.Why = *why
		}
	case events.OutcomeFailed:
		c.Why = events.Shorten(a.err.Error(), runner.MaxWhy)
	}
	return c
}

// commit stores what outlives the turn, and waits for that as long as the tenure lasts.
func (w *Worker) commit(ctx context.Context, a *attempt) disposition {
	if a.jobs == nil || a.due == nil && a.next == "" {
		return proceed
	}
	end := TurnEnd{Completion: a.c, Reply: a.reply, Calls: a.calls, Open: a.open, Closed: a.closed, MayLaunch: func() bool { return !a.box.gate.isPaused() && a.box.passes(ctx, w.Ready) }}
	err := insist(ctx, func(ctx context.Context) error { return a.jobs.Commit(ctx, end) })
	if err == nil {
		return proceed
	}
	a.log.Warn(logJobUnrecorded, keyErr, err)
	if errors.Is(err, runner.ErrFenced) || ctx.Err() != nil {
		return deferred
	}
	return w.record(ctx, a.box.m, commands.Settlement{Nak: seqsOf(a.todo), Why: err.Error()}, aborted)
}

func (w *Worker) settle(ctx context.Context, a *attempt) disposition {
	if !a.recorded && ctx.Err() != nil && a.repeatable() { // whoever waits for the reply would never get it
		return deferred
	}
	switch settlementOf(a.c, a.recorded, w.posts(a.todo[0].mail, a.c)) {
	case settleNever:
		return deferred
	case settleAfterPost:
		for _, t := range a.todo {
			a.box.enqueue(t, Delivery{Completion: a.c})
		}
		return held
	case settleAhead:
		a.box.m.SettleAhead(seqsOf(a.todo)...)
		return acked
	default:
		return w.record(ctx, a.box.m, commands.Settlement{Ack: seqsOf(a.todo), Done: a.c.Outcome == events.OutcomeDone}, acked)
	}
}

// abandon gives up on mail that no attempt completes: it is parked, or its job is stuck.
func (w *Worker) abandon(ctx context.Context, a *attempt, why string) (v disposition) {
	if a.due != nil {
		if last, found := aggregates.Failure(a.box.cursor(), a.todo[0].seq); found && a.wait == nil {
			why += "; the last one: " + last.Why
		}
		return w.settleControl(ctx, a.box, a.todo[0].seq, insist(ctx, func(ctx context.Context) error { return a.due.Stick(ctx, why) }))
	}
	for _, t := range a.todo {
		if v = w.park(ctx, a.box, a.batch.message(t.seq), t.mail, why); v != acked && v != held {
			break
		}
	}
	return v
}

// insist repeats a write until the broker answers or ctx ends.
func insist(ctx context.Context, write func(context.Context) error) error {
	for {
		trying, cancel := outlast(ctx)
		err := write(trying)
		cancel()
		if !unanswered(err) || !retry.Sleep(ctx, readAgain) {
			return err
		}
	}
}

// silent says whether the ledger did not answer, and may yet.
func silent(err error) bool {
	return errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown)
}

// complete records the turn, and reports whether the ledger has it. If the ledger does not answer,
// complete tries again for electionFor, since a caller may wait for the completion. If that fails, the
// effects of the turn remain, and it logs an error (K3).
func (w *Worker) complete(ctx context.Context, m *commands.Mailbox, c events.TurnCompleted) (recorded bool) {
	ctx, cancel := outlast(ctx)
	defer cancel()
	err := w.Ledger.Complete(ctx, m.Tenure, c)
	for over := time.Now().Add(electionFor); silent(err) && time.Now().Before(over) && retry.Sleep(ctx, readAgain); {
		err = w.Ledger.Complete(ctx, m.Tenure, c) // write-once under its own id: to find it there is not an error
	}
	if err != nil && !errors.Is(err, errUnledgered) {
		w.Log.Error(logCompletionUnwritten, keySeat, c.Handle, keyEpoch, c.Epoch, "events", c.EventIDs, keyErr, err,
			"do", "nothing: what it did remains; it may be run once more if this node dies before it settles the mail")
	}
	return err == nil
}

// storable says why a completion cannot keep a reply, or nil.
func storable(reply json.RawMessage) error {
	if len(reply) > runner.MaxReply {
		return fmt.Errorf("its reply of %d bytes is over the %d that are kept", len(reply), runner.MaxReply)
	}
	if err := events.ValidData(reply); err != nil {
		return fmt.Errorf("its reply is not kept, because it is %w", err)
	}
	return nil
}
