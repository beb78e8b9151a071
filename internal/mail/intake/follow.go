package intake

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

const (
	maxFollowed   = 1000 // turns of one piece of work that a request follows
	maxParkedRead = 256  // of a seat's newest parked mail

	// stallCheckInterval is how often a waiting request looks for parked mail and stuck jobs.
	stallCheckInterval = time.Second
)

// Ref names the result that a caller asks for.
type Ref struct {
	Handle, ID string // of the mail
	// Follow asks for the completion that ends the work, after questions and jobs, instead of the mail's own.
	Follow bool
	// UntilPerson ends a wait that follows work with ErrPersonDecides, once that work waits for a person.
	UntilPerson bool
	// Stored says that this request has stored the mail, so the seat has it even where a bounded search does not find it.
	Stored bool

	sent  *mailid.Owner // of the mail, if the caller has sent it; see RefOf
	later bool          // the caller only says so, in a later request
}

// ErrPersonDecides means that work waits until a person approves a call, answers a question or replies herself.
var ErrPersonDecides = errors.New("the work waits for a person")

// TooLongError means that work has more turns than one request follows.
type TooLongError struct{ Last string }

func (e *TooLongError) Error() string {
	return "the work has too many turns to follow at once; go on from the id " + e.Last
}

// work is how far the turns that began with one mail have got.
type work struct {
	last    projections.Completion // before the first turn, only Handle and Next are set
	turns   int
	parked  *projections.Parked // the mail last.Next, if it is parked or dropped
	job     events.JobState     // of the job that last.Next resumes, or that keeps it; "" if there is none, or it is not known
	stalled bool                // nothing has completed for a while
}

func (r Ref) work() work { return work{last: projections.Completion{Handle: r.Handle, Next: r.ID}} }

// advance goes on through the completions that the view has.
func (w *work) advance(r projections.Reader) error {
	for w.parked = nil; w.last.Next != ""; w.turns++ {
		if w.turns >= maxFollowed {
			return &TooLongError{w.last.EventID}
		}
		next, parked, err := outcome.Settlement(r, w.last.Handle, w.last.Next, maxParkedRead)
		if next == nil {
			w.parked = parked
			return err
		}
		w.last = *next
	}
	return nil
}

// result returns the completion that ends the work. Parked mail and stuck jobs have none in the ledger, so that
// a person can try them again. Until then, the work has failed.
func (in *Intake) result(ctx context.Context, w *work) (_ projections.Completion, found bool) {
	handle, id := w.last.Handle, w.last.Next
	w.job = ""
	if id == "" {
		return w.last, true
	}
	failed := projections.Completion{Handle: handle, EventID: id, EventIDs: []string{id}, Epoch: w.last.Epoch, Owner: w.last.Owner, Outcome: events.OutcomeFailed}
	if jobID := outcome.JobResumedBy(id); jobID != "" && in.Jobs != nil {
		j, err := in.Jobs.Get(ctx, handle, jobID)
		if err == nil {
			w.job = j.State
		}
		if job.GoesOnByItself(j.Kind, j.State) {
			w.job = events.JobRunning
		}
		if w.job == events.JobStuck {
			failed.Epoch, failed.Owner, failed.At, failed.Attempts = j.Epoch, j.Owner, j.Since, j.Attempts
			failed.Why = "the job is stuck until `tenure job retry " + jobID + "`: " + j.Failure
			return failed, true
		}
	}
	if w.job == "" && w.stalled && in.isKept(ctx, handle, id) {
		w.job = events.JobWaiting
	}
	p := w.parked
	if p == nil || w.turns == 0 && in.Resent(ctx, *p) {
		return projections.Completion{}, false
	}
	failed.At, failed.Attempts, failed.Why = p.At, p.Attempts, "the mail that continues the work was parked: "+p.Reason
	if w.turns == 0 {
		e, ok := in.records().Parked(ctx, *p) // the view does not keep who parked it
		if !ok {
			return projections.Completion{}, false
		}
		failed.Epoch, failed.Owner, failed.Why = e.Epoch, e.Owner, "the mail was parked: "+p.Reason
	}
	return failed, true
}

// isKept reports whether mail is known to wait for a person who has taken its conversation.
func (in *Intake) isKept(ctx context.Context, handle, id string) bool {
	if in.Jobs == nil {
		return false
	}
	kept, _ := in.Jobs.Keeps(ctx, handle, id) // it is asked again in a second
	return kept
}

// Read returns the result if this node's views have it.
func (in *Intake) Read(ctx context.Context, who identity.Principal, ref Ref) (c projections.Completion, found bool, err error) {
	if ref, err = Readable(who, ref); err != nil {
		return c, false, err
	}

	w := ref.work()
	if !ref.Follow {
		c, found, err = in.completion(ctx, ref.Handle, ref.ID)
	} else if err = in.View(ctx, w.advance); err == nil {
		c, found = in.result(ctx, &w)
	}
	if c, err = in.checked(ctx, who, ref, c, err); err != nil {
		return c, false, err
	}

	return shownTo(who, in.WithReply(ctx, c)), found, nil
}

// Await is Read, but waits until there is a result or ctx ends.
func (in *Intake) Await(ctx context.Context, who identity.Principal, ref Ref) (projections.Completion, error) {
	ref, err := Readable(who, ref)
	if err != nil {
		return projections.Completion{}, err
	}
	var c projections.Completion
	if ref.Follow {
		c, err = in.await(ctx, ref, func(work) {})
	} else { // nothing but the completion ends this wait, so it need not look in between
		c, err = in.Completions.Await(ctx, ref.Handle, ref.ID)
	}
	c, err = in.checked(ctx, who, ref, c, err)

	return shownTo(who, in.WithReply(ctx, c)), err
}

// await calls progress whenever it has looked at work that goes on.
func (in *Intake) await(ctx context.Context, ref Ref, progress func(work)) (projections.Completion, error) {
	for w := ref.work(); ; progress(w) {
		waiting, cancel := context.WithTimeout(ctx, stallCheckInterval)
		c, err := in.Completions.Await(waiting, ref.Handle, w.last.Next)
		cancel()
		quiet := errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil
		if !quiet && (err != nil || c.Next == "" || !ref.Follow) {
			return c, err
		}
		if !ref.Follow {
			w.job = ""
			if in.isKept(ctx, ref.Handle, ref.ID) {
				w.job = events.JobWaiting
			}
			continue
		}
		if err := in.View(ctx, w.advance); err != nil && !quiet { // else Await reports a view that stays unreadable
			return projections.Completion{}, err
		}
		w.stalled = quiet
		if c, found := in.result(ctx, &w); found {
			return c, nil
		}
		if ref.UntilPerson && w.job == events.JobWaiting {
			return projections.Completion{}, ErrPersonDecides
		}
	}
}
