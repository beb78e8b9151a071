package graph

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/explain"
	"github.com/seat-tenure/tenure/internal/mail/inbox"
	"github.com/seat-tenure/tenure/projections"
)

// canceller cancels chains; *cancellation.Canceller does.
type canceller interface {
	// Cancel returns the position in FLEET from which the chains are cancelled, and whether all of the seats have ended their work.
	Cancel(ctx context.Context, by operation.Act, chains, seats []string) (position uint64, settled bool, _ error)
}

// foundWork is what is known of the work that some mail belongs to.
type foundWork struct {
	chains []string // none if the mail is not known
	seats  []string // on which it may be open, the mail's own first
	done   model.CancelledWork
}

// covers reports whether a later look has found no further chain or seat.
func (w foundWork) covers(later foundWork) bool {
	isNew := func(known []string) func(string) bool {
		return func(s string) bool { return !slices.Contains(known, s) }
	}
	return !slices.ContainsFunc(later.chains, isNew(w.chains)) && !slices.ContainsFunc(later.seats, isNew(w.seats))
}

// CancelWork cancels the work that some mail belongs to.
func (m mutationResolver) CancelWork(ctx context.Context, handle, eventID string, dryRun *bool, reason string) (model.OperationResult, error) {
	if err := cmp.Or(token("handle", handle), line("eventId", eventID, events.MaxMailID), line("reason", reason, maxReason)); err != nil {
		return nil, err
	}
	if m.deps.Canceller == nil {
		return nil, model.Unavailablef("only a running node can cancel work")
	}

	q := queryResolver(m)
	mail := explain.MailRef{Handle: handle, ID: eventID}

	return m.carryOut(ctx, asked(reason, dryRun), func(ctx context.Context, by operation.Act) (Done, error) {
		hurried := !by.DryRun // no silent holder may delay the cancellation
		work, err := q.findWork(ctx, mail, hurried)
		if err == nil && len(work.chains) == 0 { // it may have left the inbox after the view was read
			work, err = q.findWork(ctx, mail, hurried)
		}
		if err != nil {
			return Done{}, err
		}
		if len(work.chains) == 0 {
			return Done{}, q.unknownWork(handle)
		}

		position, settled, err := m.deps.Canceller.Cancel(ctx, by, work.chains, work.seats)
		if err != nil {
			return Done{}, err
		}
		if !by.DryRun {
			work.done = m.cancelRest(ctx, by, mail, work)
			work.done.Incomplete = work.done.Incomplete || !settled
		}

		return Done{Position: position, Cancelled: &work.done, Would: fmt.Sprintf("%s: cancel the work of mail %q on all seats", handle, eventID)}, nil
	})
}

// cancelRest looks at cancelled work again, and returns what it has done. Until the cancellation was recorded, the work may have made
// calls, reached further seats, or shared a turn with other mail.
func (m mutationResolver) cancelRest(ctx context.Context, by operation.Act, mail explain.MailRef, known foundWork) model.CancelledWork {
	now, err := queryResolver(m).findWork(ctx, mail, false)
	if err != nil {
		known.done.Incomplete = true
		return known.done
	}

	now.done.Open = known.done.Open
	if !known.covers(now) {
		_, settled, err := m.deps.Canceller.Cancel(ctx, by, now.chains, now.seats)
		now.done.Incomplete = now.done.Incomplete || err != nil || !settled
	}

	return now.done
}

// unknownWork refuses mail of which nothing is on record.
func (q queryResolver) unknownWork(handle string) error {
	c, _ := q.deps.Company.Company()
	if role, _ := c.Role(handle); role.Kind != company.Agent {
		return errcode.New(errcode.UnknownSeat, "the company has no seat %q; `tenure seat ls` lists its seats", handle)
	}

	return errcode.New(errcode.UnknownMail, "seat %q has no record of that mail; `tenure turn ls %[1]s` and `tenure inbox ls %[1]s` list the ids. For work that has waited for weeks, give the id of its job from `tenure job ls`", handle)
}

// findWork reads the records of the work, and the inbox if they do not have the end of the mail's own turn.
func (q queryResolver) findWork(ctx context.Context, mail explain.MailRef, hurried bool) (work foundWork, err error) {
	work = foundWork{seats: []string{mail.Handle}, done: model.CancelledWork{Open: []string{}, Calls: []*model.CancelledCall{}}}
	var named *job.Record
	if _, isJob := events.JobKey(mail.ID); isJob && q.deps.Jobs != nil { // a job can outlast the records of its mail
		j, err := q.deps.Jobs.Get(ctx, mail.Handle, mail.ID)
		if err != nil && !errcode.Is(err, errcode.UnknownJob) {
			return work, err
		}
		if j.Taking == nil && len(j.Mail) > 0 && j.Baggage.Chain != "" {
			work.chains = []string{j.Baggage.Chain}
			mail.ID = cmp.Or(j.Mail[0].EventIDs...)
			named = &j
		}
	}

	g := &gathering{queryResolver: q, seen: map[explain.MailRef]bool{}, hasSteps: q.deps.Records != nil, hurried: hurried}
	unread := q.deps.withReading(ctx, func(ctx context.Context, r *reading) {
		if err = g.work(ctx, mail); err == nil {
			err = r.read(ctx, func(r projections.Reader) error { return work.addTurns(r, g.facts) })
		}
		if !hurried {
			g.recallCalls(ctx, g.facts.Turns)
		}
	})
	if err := cmp.Or(err, unread); err != nil {
		return work, err
	}

	if named != nil && len(g.facts.Turns) == 0 {
		g.facts.Turns = []explain.TurnFacts{{MailRef: mail, Job: named, Forgotten: true}}
	}
	work.addCalls(ctx, g.facts)
	work.addOpen(ctx, g.facts)
	if own := g.asked; own.Completion != nil || own.Parked != nil || own.Kept != nil {
		return work, nil
	}

	waiting, err := q.waitingChains(ctx, mail)
	if err != nil {
		return work, err
	}
	work.chains = append(work.chains, waiting...)
	if len(waiting) > 0 && len(g.facts.Turns) == 0 {
		work.done.Open = append(work.done.Open, openMail(mail))
	}

	return work, nil
}

// addTurns adds the chains of all mail that has shared one of the turns, or has joined one of their jobs.
func (w *foundWork) addTurns(r projections.Reader, f explain.WorkFacts) error {
	addCompleted := func(c projections.Completion) {
		if c.Detail != nil {
			w.chains = append(w.chains, c.Detail.Chains...)
		}
	}

	for _, t := range f.Turns {
		if open := t.Completion == nil || t.Completion.Next != ""; open && !slices.Contains(w.seats, t.Handle) {
			w.seats = append(w.seats, t.Handle)
		}

		switch p := t.Parked; {
		case t.Completion != nil:
			addCompleted(*t.Completion)
		case t.Kept != nil:
			w.chains = append(w.chains, t.Kept.Baggage.Chain)
		case p != nil:
			w.chains = append(w.chains, p.ChainOfWork())
		}
		for _, a := range t.Attempts {
			w.chains = append(w.chains, a.Chains...)
		}

		if t.Job == nil || t.Job.Taking != nil {
			continue
		}
		w.chains = append(w.chains, t.Job.Baggage.Chain)
		for _, joined := range t.Job.Mail {
			c, _, err := r.Completion(t.Handle, cmp.Or(joined.EventIDs...))
			if err != nil {
				return err
			}
			addCompleted(c)
		}
	}
	w.chains = slices.DeleteFunc(w.chains, func(chain string) bool { return chain == "" })

	return nil
}

// addOpen lists the open parts of the work that the caller may see.
func (w *foundWork) addOpen(ctx context.Context, f explain.WorkFacts) {
	for _, t := range visible(ctx, slices.Clone(f.Turns), func(t explain.TurnFacts) string { return t.Handle }) {
		switch j := t.Job; {
		case j != nil && job.Open(*j) && j.Taking == nil:
			w.done.Open = append(w.done.Open, fmt.Sprintf("%s: the %s %s", t.Handle, j.Kind, j.ID()))
		case t.Unended() && j == nil:
			w.done.Open = append(w.done.Open, openMail(t.MailRef))
		}
	}
}

func openMail(m explain.MailRef) string { return fmt.Sprintf("%s: the mail %s", m.Handle, m.ID) }

// addCalls lists the calls that the caller may see.
func (w *foundWork) addCalls(ctx context.Context, f explain.WorkFacts) {
	for _, t := range f.Turns {
		for _, c := range f.CallsOf(t) {
			if c.Outcome != string(events.CallRefused) {
				w.done.Calls = append(w.done.Calls, &model.CancelledCall{Handle: t.Handle, Tool: c.Tool, Arguments: c.Arguments, Outcome: c.Outcome})
			}
		}
	}

	w.done.Calls = visible(ctx, w.done.Calls, func(c *model.CancelledCall) string { return c.Handle })
	lacksCalls := func(t explain.TurnFacts) bool { return t.Erased() || (t.Forgotten && !t.Whole()) }
	w.done.Incomplete = f.More || slices.ContainsFunc(f.Turns, lacksCalls)
}

// waitingChains returns the chain of mail that is in its inbox, with those of the mail that shares its running turn.
func (q queryResolver) waitingChains(ctx context.Context, mail explain.MailRef) (chains []string, _ error) {
	var own *inbox.Waiting
	var running []inbox.Waiting
	for after, more := uint64(0), true; more; {
		page, cursor, further, _, err := q.deps.Inboxes.Waiting(ctx, mail.Handle, after, maxWaiting)
		if err != nil {
			return nil, err
		}

		for _, w := range page {
			after = w.Message.Seq
			if own == nil && w.Unreadable == nil && w.Mail.ID == mail.ID {
				own = &w
			}
			if w.Open.Running {
				running = append(running, w)
			}
		}
		more = further && len(page) > 0 && (own == nil || after < cursor.Read)
	}
	if own == nil {
		return nil, nil
	}

	chains = []string{own.Mail.ChainAt(own.Message.Seq)}
	for _, w := range running { // a conversation has one turn at a time
		if own.Open.Running && w.Mail.Conversation != "" && w.Mail.Conversation == own.Mail.Conversation {
			chains = append(chains, w.Mail.ChainAt(w.Message.Seq))
		}
	}

	return chains, nil
}
