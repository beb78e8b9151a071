package turn

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
)

// skipCompleted settles the triggers that need no turn: their work is done (K1, K2), they are parked or cancelled, or a job
// has taken them. It returns the rest with proceed, if there are any.
func (w *Worker) skipCompleted(ctx context.Context, in *mailbox, b batch, all []trigger) (todo []trigger, v disposition) {
	m := in.m
	seen := b.seen
	done, fresh, known := w.ask(ctx, in, all)
	if !known {
		return nil, unasked
	}
	if done, v = w.parkCompletedForOthers(ctx, in, b, done, len(all)); v != proceed {
		return nil, v
	}
	if fresh, v = in.parkRestored(ctx, b, fresh, slices.Concat(seen, seqsOf(all))); v != proceed {
		return nil, v
	}
	if fresh, v = in.skipParked(ctx, fresh, slices.Concat(seen, seqsOf(all))); v != proceed {
		return nil, v
	}
	if fresh, v = in.skipCancelled(ctx, fresh, slices.Concat(seen, seqsOf(all))); v != proceed {
		return nil, v
	}

	var ack []uint64
	var last uint64 // of the triggers that are taken out
	for _, t := range fresh {
		switch taken, err := w.takenByJob(ctx, t); {
		case err != nil:
			return nil, w.jobFailed(in, err)
		case taken, w.skipOutdated(ctx, in, &t, w.Refresh):
			ack = append(ack, t.seq)
			last = t.seq
		default:
			todo = append(todo, t)
		}
	}

	for _, d := range done {
		if d.by.Unanswered && !w.answer(ctx, m.Tenure, d.mail.Answers(), d.mail.Baggage, d.by) { // sent twice, it has one id
			return nil, unasked
		}

		last = max(last, d.seq)
		if !w.posts(d.mail, d.by) {
			ack = append(ack, d.seq)
		}
		w.log(m, []trigger{d.trigger}).Info(logTriggerSkipped, "why", w.skipReason(d))
		w.report(ctx, m, d.mail.ID, w.skipReason(d), skipDetail(w.log(m, []trigger{d.trigger}), d.mail, d.by))
	}
	if last == 0 && len(todo) == 0 {
		return nil, acked
	}
	if last == 0 {
		return todo, proceed
	}

	// What is still to run lies on the way to what is done, and stays open.
	if v = w.record(ctx, m, commands.Settlement{Ack: ack, Done: len(ack) > 0, Seen: upTo(last, slices.Concat(seen, seqsOf(all)))}, acked); v != acked {
		return nil, v
	}
	for _, d := range done {
		if w.posts(d.mail, d.by) {
			in.enqueue(d.trigger, Delivery{Completion: d.by})
		}
	}
	if len(todo) == 0 {
		return nil, acked
	}

	return todo, proceed
}

// parkCompletedForOthers parks the triggers whose record is or may be that of other mail, and returns the rest of done.
// It returns proceed if anything is left of the batch's total.
func (w *Worker) parkCompletedForOthers(ctx context.Context, in *mailbox, b batch, done []completed, total int) (own []completed, v disposition) {
	var foreign []clash
	for _, d := range done {
		verdict, err := w.completionSays(ctx, d.mail, d.by)
		if err != nil {
			in.logOwnerUnread(d.trigger, err)
			return nil, unasked
		}

		switch why := (mailid.Evidence{Completed: verdict}).Refusal(); {
		case why != "":
			warnOfSource(w.log(in.m, []trigger{d.trigger}), d.mail, d.by)
			foreign = append(foreign, clash{trigger: d.trigger, why: why})
		case verdict == mailid.Unproven:
			foreign = append(foreign, clash{trigger: d.trigger, why: mailid.NoProof, maybeErased: isOfErased(d.by)})
		default:
			own = append(own, d)
		}
	}

	return own, w.parkForeign(ctx, in, b, foreign, total)
}

// takenByJob reports whether a job has consumed the trigger, or does so now. The job then owes its completion.
func (w *Worker) takenByJob(ctx context.Context, t trigger) (bool, error) {
	if w.Jobs == nil {
		return false, nil
	}
	return w.Jobs.Take(ctx, t.seq, t.mail)
}

// completed is a trigger whose work is done.
type completed struct {
	trigger
	by events.TurnCompleted
}

// ask asks the ledger which of the triggers are done. known is false while it does not
// answer and the inbox is patient: then ask again. After that, the triggers without an answer are run
// (K3).
func (w *Worker) ask(ctx context.Context, in *mailbox, all []trigger) (done []completed, todo []trigger, known bool) {
	var c events.TurnCompleted
	var ok bool
	var err error
	for _, t := range all {
		if !silent(err) && in.level.came(t.seq) && w.unrecorded(ctx, in, t.mail) {
			todo = append(todo, t)
			continue
		}
		if !silent(err) { // else the next question would wait as long
			c, ok, err = w.completion(ctx, t.mail)
		}
		switch {
		case in.patience.with(err):
			return nil, nil, false
		case ok:
			done = append(done, completed{t, c})
			continue
		case err != nil:
			w.log(in.m, []trigger{t}).Warn(logLedgerUnread, keyErr, err)
		}
		todo = append(todo, t)
	}

	return done, todo, true
}

// patience bounds how long an inbox waits for a ledger that does not answer, as while
// its stream elects a leader. Without it, work that is recorded as done would run again.
type patience struct{ since time.Time } // when it fell silent; zero while it answers

// with is told how a question was answered, and says whether to ask again soon.
func (p *patience) with(err error) bool {
	switch {
	case !silent(err):
		p.since = time.Time{}
	case p.since.IsZero():
		p.since = time.Now()
	}
	return silent(err) && time.Since(p.since) < electionFor
}
