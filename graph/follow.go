package graph

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/projections"
)

const (
	maxFollowed   = 1000 // turns of one piece of work that a request follows
	maxParkedRead = 256  // of a seat's newest parked mail
	maxCopySearch = 64   // waiting mails among which a copy of parked mail is looked for

	// stallCheckInterval is how often a waiting request looks for parked mail and stuck jobs.
	stallCheckInterval = time.Second
)

// viewer runs fn on a snapshot of the read model.
type viewer func(ctx context.Context, fn func(projections.Reader) error) error

// work is how far the turns that began with one mail have got.
type work struct {
	last   projections.Completion // before the first turn, only Handle and Next are set
	turns  int
	parked *projections.Parked // the mail last.Next, if it is parked or dropped
}

// advance goes on through the completions that the view has.
func (w *work) advance(r projections.Reader) error {
	for w.parked = nil; w.last.Next != ""; w.turns++ {
		if w.turns == maxFollowed {
			return &model.Error{Code: model.TooComplex, Message: "the work has too many turns to follow at once; go on from the id " + w.last.EventID}
		}
		next, found, err := r.Completion(w.last.Handle, w.last.Next)
		if err != nil {
			return err
		}
		if !found {
			return w.findParked(r)
		}
		w.last = next
	}
	return nil
}

func (w *work) findParked(r projections.Reader) error {
	page, err := r.Parked(w.last.Handle, true, 0, maxParkedRead)
	if i := slices.IndexFunc(page.Items, func(p projections.Parked) bool { return p.EventID == w.last.Next }); i >= 0 {
		if p := page.Items[i]; p.Decided == nil || p.Decided.How == projections.DecidedDropped {
			w.parked = &p
		}
	}
	return err
}

// workResult returns the completion that ends the work. Parked mail and stuck jobs have none in the ledger, so that
// a person can try them again. Until then, the work has failed.
func (d *Deps) workResult(ctx context.Context, w work) (_ projections.Completion, found bool) {
	handle, id := w.last.Handle, w.last.Next
	if id == "" {
		return w.last, true
	}
	failed := projections.Completion{Handle: handle, EventID: id, EventIDs: []string{id}, Epoch: w.last.Epoch, Owner: w.last.Owner, Outcome: events.OutcomeFailed}
	if jobID, resumes := strings.CutSuffix(id, job.FinishedID("")); resumes && d.Jobs != nil {
		if j, err := d.Jobs.Get(ctx, handle, jobID); err == nil && j.State == events.JobStuck {
			failed.Epoch, failed.Owner, failed.At, failed.Attempts = j.Epoch, j.Owner, j.Since, j.Attempts
			failed.Why = "the job is stuck until `tenure job retry " + jobID + "`: " + j.Failure
			return failed, true
		}
	}
	p := w.parked
	if p == nil || w.turns == 0 && d.maybeResent(ctx, *p) {
		return projections.Completion{}, false
	}
	failed.At, failed.Attempts, failed.Why = p.At, p.Attempts, "the mail that continues the work was parked: "+p.Reason
	if w.turns == 0 {
		e, ok := d.parkedRecord(ctx, *p)
		if !ok {
			return projections.Completion{}, false
		}
		failed.Epoch, failed.Owner, failed.Why = e.Epoch, e.Owner, "the mail was parked: "+p.Reason
	}
	return failed, true
}

// parkedRecord reads p from DEAD, because the view does not keep who parked it.
func (d *Deps) parkedRecord(ctx context.Context, p projections.Parked) (e events.MailParked, ok bool) {
	if msgs, err := d.Events.GetEach(ctx, events.StreamDead, []uint64{p.Position}); err == nil && len(msgs) == 1 {
		r, _ := events.Decode(d.Subjects, msgs[0]) // the view has decoded it before
		e, ok = r.Event.(events.MailParked)
	}
	return e, ok
}

// leaderLedger asks the log's leader for a completion. The Sender of a running node does.
type leaderLedger interface {
	Completed(ctx context.Context, handle, eventID string) (events.TurnCompleted, bool, error)
}

// maybeResent reports whether the sender may have sent parked mail again under its id. Then that copy decides.
func (d *Deps) maybeResent(ctx context.Context, p projections.Parked) bool {
	ledger, live := d.Mail.(leaderLedger)
	if !live {
		return false
	}
	later, _, more, _, err := d.Inboxes.Waiting(ctx, p.Handle, p.MailSeq, maxCopySearch)
	if err != nil || more || slices.ContainsFunc(later, func(w Waiting) bool { return w.Mail.ID == p.EventID }) {
		return true
	}
	_, ran, err := ledger.Completed(ctx, p.Handle, p.EventID) // a copy leaves the inbox before the view has its completion
	return ran || err != nil
}

// readWork returns the completion of a mail, or with follow the one that ends its work.
func (d *Deps) readWork(ctx context.Context, view viewer, handle, id string, follow bool) (c projections.Completion, found bool, err error) {
	if !follow {
		err = view(ctx, func(r projections.Reader) (err error) {
			c, found, err = r.Completion(handle, id)
			return err
		})
		return c, found, err
	}
	w := work{last: projections.Completion{Handle: handle, Next: id}}
	if err = view(ctx, w.advance); err == nil {
		c, found = d.workResult(ctx, w)
	}
	return c, found, err
}

// awaitWork is readWork, but waits until there is a result or ctx ends.
func (d *Deps) awaitWork(ctx context.Context, handle, id string, follow bool) (projections.Completion, bool, error) {
	if !follow {
		c, err := d.Completions.Await(ctx, handle, id)
		return c, err == nil, err
	}
	for w := (work{last: projections.Completion{Handle: handle, Next: id}}); ; {
		waiting, cancel := context.WithTimeout(ctx, stallCheckInterval)
		c, err := d.Completions.Await(waiting, handle, w.last.Next)
		cancel()
		quiet := errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil
		if !quiet && (err != nil || c.Next == "") {
			return c, err == nil, err
		}
		if err := d.Views.View(ctx, w.advance); err != nil && !quiet { // else Await reports a view that stays unreadable
			return projections.Completion{}, false, err
		}
		if c, found := d.workResult(ctx, w); found {
			return c, true, nil
		}
	}
}

// LastCompletion answers from the view, as Completion does.
func (q queryResolver) LastCompletion(ctx context.Context, handle, eventID string) (last *model.Completion, err error) {
	if err := errors.Join(token("handle", handle), line("eventId", eventID, events.MaxMailID)); err != nil {
		return nil, err
	}
	c, found, err := q.deps.readWork(ctx, readingOf(ctx).read, handle, eventID, true)
	if found {
		last = completionOf(c)
	}
	return last, err
}
