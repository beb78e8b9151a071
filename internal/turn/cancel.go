package turn

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// This file keeps the work of cancelled chains from running (docs/design/turns.md).

// WhyCancelled returns who has cancelled one of the chains and why, or "" if nobody has. An error means that this is not known.
func (w *Worker) WhyCancelled(chains ...string) (string, error) {
	if w.Cancelled == nil {
		return "", nil
	}

	for _, chain := range chains {
		why, err := w.Cancelled(chain)
		if err != nil {
			return "", fmt.Errorf("find out whether the work is cancelled: %w", err)
		}
		if why != "" {
			return why, nil
		}
	}

	return "", nil
}

// whyUnread returns why mail is to be completed without a turn, or "". The answer to a job is left to that job, which makes the
// work's only post.
func (w *Worker) whyUnread(m events.Mail) (string, error) {
	if m.AnswersJob() {
		return "", nil
	}

	return w.WhyCancelled(m.Baggage.Chain)
}

// skipCancelled settles the triggers of cancelled chains without a turn, and returns the rest with proceed. read lists all that
// was read for their batch.
func (b *mailbox) skipCancelled(ctx context.Context, all []trigger, read []uint64) (rest []trigger, v disposition) {
	for _, t := range all {
		why, err := b.worker.whyUnread(t.mail)
		if err == nil && why != "" {
			open, _ := aggregates.OpenMail(b.cursor().Open, t.seq)
			err = b.worker.completeCancelled(ctx, b.m.Tenure, t, open, why)
		}
		if err != nil {
			b.log().Warn(logMailUnread, "mail_seq", t.seq, keyErr, err)
			return nil, unasked
		}

		if why == "" {
			rest = append(rest, t)
			continue
		}
		if v = b.apologize(ctx, t, events.OutcomeStopped, why, upTo(t.seq, slices.Clone(read))); v != acked && v != held {
			return nil, v
		}
	}

	return rest, proceed
}

// completeCancelled completes mail as stopped. The seats that asked get their answers, which are in the same chain and so wake
// nobody: they end the work of a seat that has kept no context for its question.
func (w *Worker) completeCancelled(ctx context.Context, holder commands.Tenure, t trigger, open events.OpenMail, why string) error {
	m := t.mail
	c := w.stoppedUnread(ctx, holder, t, why)
	if open.RanAt != 0 { // or readers would take it for mail that has made no call
		c.Attempts = max(open.Attempts, 1)
	}
	if !w.answer(ctx, holder, m.Answers(), m.Baggage, c) {
		return events.ErrUnavailable
	}
	if err := w.Ledger.Complete(ctx, holder, c); err != nil {
		return err
	}
	w.Log.Info(logMailCancelled, keySeat, m.Handle, keyEpoch, holder.Epoch, "event", m.ID)

	return nil
}

// StopWaiting completes a waiting message if its chain is cancelled, so that its sender need not wait for the seat. The
// message stays in the inbox. When the seat reads it, it makes the post to its reply address.
func (w *Worker) StopWaiting(ctx context.Context, holder commands.Tenure, msg events.Message, open events.OpenMail) error {
	m, unreadable := w.decode(msg)
	if unreadable != nil || !w.takes(m.Type) || w.erased(m.Handle, []string{m.ID}, []string{m.Baggage.Chain}) {
		return nil //nolint:nilerr // the seat parks or discards such mail
	}

	why, err := w.whyUnread(m)
	if err != nil || why == "" {
		return err
	}
	if _, done, err := w.Ledger.Completed(ctx, m.Handle, m.ID); err != nil || done {
		return err
	}
	if err := w.identify(ctx, msg, &m); err != nil {
		return err
	}

	return w.completeCancelled(ctx, holder, trigger{msg.Seq, m}, open, why)
}

// StopWaiting is Worker.StopWaiting for a seat that this node holds at epoch. A turn that still runs writes its own completion.
func (x *Inboxes) StopWaiting(ctx context.Context, handle string, epoch uint64, msg events.Message, open events.OpenMail) error {
	b, err := x.held(handle, epoch)
	if err != nil {
		return err
	}

	id := events.NormalizeMail(msg).Header.Get(events.HeaderID)
	if slices.ContainsFunc(b.gate.underWay(), func(f *flight) bool { return slices.Contains(f.mail, id) }) {
		return nil
	}

	return x.worker.StopWaiting(ctx, b.main.m.Tenure, msg, open)
}

// underWay lists the turns that run.
func (g *gate) underWay() []*flight {
	g.mu.Lock()
	defer g.mu.Unlock()

	return slices.Clone(g.flights)
}

// stopIfCancelled ends the agent of a turn that has mail of a cancelled chain, and reports whether it has such mail.
func (w *Worker) stopIfCancelled(f *flight) (bool, error) {
	if f.cancelled.Load() != nil {
		return true, nil
	}

	why, err := w.WhyCancelled(f.chains...)
	if err != nil || why == "" {
		return false, err
	}
	f.cancelled.Store(&why)
	f.endAgent(runner.ErrStoppedByPerson)

	return true, nil
}

// spareCall lets a call under way finish if a cancellation has ended ctx, for limit at most. It returns the context that says why the
// call is to end if it has not.
func (f *flight) spareCall(ctx context.Context, call *flight, limit time.Duration) context.Context {
	if f.cancelled.Load() == nil {
		return ctx
	}

	select {
	case <-call.done:
	case <-f.life.Done():
	case <-time.After(limit):
	}

	return f.life
}

// StopCancelled ends the turns of cancelled chains, and waits until they have stored all that they will. It returns events.ErrBusy
// if ctx ends before that.
func (x *Inboxes) StopCancelled(ctx context.Context) (unknown error) {
	x.mu.Lock()
	all := slices.Collect(maps.Values(x.inbox))
	x.mu.Unlock()

	var found []*flight
	for _, b := range all {
		for _, f := range b.gate.underWay() {
			switch stopped, err := x.worker.stopIfCancelled(f); {
			case err != nil:
				unknown = err
			case stopped:
				found = append(found, f)
			}
		}
	}

	if len(found) > 0 {
		awaitFlights(ctx, found)
	}
	if unknown == nil && slices.ContainsFunc(found, (*flight).flying) {
		return fmt.Errorf("%w: a turn has not ended yet", events.ErrBusy)
	}

	return unknown
}

// CancelConversation is StopConversation with a cancellation. It passes the chains of the conversation's running turn, if any,
// to cancel, which is to record that.
func (x *Inboxes) CancelConversation(ctx context.Context, handle string, epoch uint64, conversation string, cancel func(chains []string) error) (PauseFound, error) {
	b, err := x.held(handle, epoch)
	if err != nil {
		return PauseFound{}, err
	}

	found := slices.DeleteFunc(b.gate.underWay(), func(f *flight) bool { return f.conversation != conversation })
	var chains []string
	for _, f := range found {
		chains = append(chains, f.chains...)
	}
	if err := cancel(chains); err != nil {
		return PauseFound{}, err
	}
	if len(found) == 0 {
		return PauseFound{State: FoundNone}, nil
	}

	return awaitFlights(ctx, found), nil
}
