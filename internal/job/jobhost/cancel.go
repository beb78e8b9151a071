package jobhost

import (
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
)

// cancellable reports whether j is open work that ends with its chain. A conversation stays with the person who has it.
func cancellable(j job.Record) bool {
	return j.Kind != "" && j.State != events.JobEnded && j.Taking == nil && j.Baggage.Chain != ""
}

// whyCancelled returns "" unless j is to end because its chain is cancelled.
func (d *Deps) whyCancelled(j job.Record) (string, error) {
	if !cancellable(j) {
		return "", nil
	}

	return d.Worker.WhyCancelled(j.Baggage.Chain)
}

// OpenChains lists the chains of a conversation's jobs that a cancellation would end, and of its questions to other seats. It also
// lists the mail that has joined those jobs, and has chains of its own.
func (h *Host) OpenChains(handle, conversation string) (chains, joined []string) {
	for _, j := range h.Records.Jobs(handle) {
		if j.Conversation != conversation || !cancellable(*j) {
			continue
		}

		chains = append(chains, j.Baggage.Chain)
		for _, m := range j.Mail {
			if m.Joined {
				joined = append(joined, m.EventIDs...)
			}
		}
	}

	return chains, joined
}

// EndCancelled ends the jobs of cancelled chains on all seats of this node. After an error it has to be called again.
func (h *Host) EndCancelled(ctx context.Context) (err error) {
	for _, s := range h.all() {
		err = errors.Join(err, s.endCancelled(ctx))
	}

	return err
}

func (s *seat) endCancelled(ctx context.Context) (failed error) {
	for _, j := range s.jobs() {
		why, err := s.whyCancelled(*j)
		switch {
		case err != nil:
			return err
		case why == "":
		case job.TraitsOf(j.Kind).Hidden && s.resuming(j.Key): // that turn writes its own completion, after its call
			failed = errors.Join(failed, fmt.Errorf("%w: a turn still works on an answer", events.ErrBusy))
		case job.TraitsOf(j.Kind).Hidden:
			s.endContinuation(*j, why)
		default:
			failed = errors.Join(failed, s.cancel(ctx, j.Key, why))
		}
	}

	return failed
}

func (s *seat) cancel(ctx context.Context, key, why string) error {
	_, err := s.update(ctx, key, func(j job.Record) (job.Record, bool, error) {
		if j.State == events.JobResuming && s.resuming(key) { // its approved call may be under way
			return j, false, fmt.Errorf("%w: a turn still resumes %s", events.ErrBusy, j.ID())
		}

		return job.End(j, events.JobCancelled, why, utcNow()), cancellable(j), nil
	})

	return err
}

// unlessCancelled returns j, which records a new launch, or its end if nothing may be launched for it any more.
func (s *seat) unlessCancelled(j job.Record) (job.Record, error) {
	why, err := s.whyCancelled(j)
	if err != nil || why == "" {
		return j, err
	}

	return job.End(j, events.JobCancelled, why, utcNow()), nil
}

// refuseCancelled refuses a decision that would let cancelled work go on, in the moment before its job has ended.
func (s *seat) refuseCancelled(j job.Record, d job.Decision) error {
	why, err := s.whyCancelled(j)
	if err != nil || why == "" || d.Verb == job.Cancel {
		return err
	}

	return errcode.New(errcode.WrongState, "the work of %s was %s", j.ID(), why)
}

// endContinuation ends the wait for another seat's answer, in the background. The record goes last, so the seat's next holder
// finishes what this one does not.
func (s *seat) endContinuation(j job.Record, why string) {
	begun := false
	s.track(j.Key, func(t *tracked) {
		begun = t.cancelling
		t.cancelling = true
	})
	if begun {
		return
	}

	s.spawn(func(ctx context.Context) {
		for pauses := retry.Backoff(minBackoff, maxBackoff); ; {
			done := s.tellStopped(ctx, j, why) == nil && s.drop(ctx, j.Key) == nil
			if done || !retry.Sleep(ctx, pauses.NextBackOff()) {
				return
			}
		}
	})
}

// tellStopped completes the answer that a continuation waits for, and posts that. If the answer still comes, its post has the same id.
func (s *seat) tellStopped(ctx context.Context, j job.Record, why string) error {
	if err := s.Worker.Ledger.Complete(ctx, s.tenure, stoppedResult(s.tenure, j, why)); err != nil {
		return err
	}

	c, _, err := s.Worker.Ledger.Completed(ctx, j.Handle, j.Awaits) // a turn on the answer may have been first
	if err != nil || c.Outcome != events.OutcomeStopped || j.Baggage.ReplyTo == "" {
		return err
	}

	b := j.Baggage
	post := turn.Delivery{Tenure: s.tenure, ReplyTo: b.ReplyTo, For: b.ReplyFor, Conversation: j.Conversation, Chain: b.Chain, Completion: c, OwedSince: j.Created}
	s.deliver(ctx, post, s.Worker.Deliver)

	return context.Cause(ctx)
}

// stoppedResult returns the completion of the mail that would have continued the work of j.
func stoppedResult(t commands.Tenure, j job.Record, why string) events.TurnCompleted {
	id := job.FinishedID(j.ID())
	mailType := events.JobFinished
	if job.TraitsOf(j.Kind).Hidden {
		id = j.Awaits
		mailType = events.A2AMessage
	}

	c := completion(t, []string{id}, j.Attempts)
	c.Outcome = events.OutcomeStopped
	c.Why = why
	c.Detail = detail(j, mailType)

	return c
}

// StopUnheld completes the cancelled work that waits in the jobs of a seat that no node runs, so that its sender learns of
// its end. The seat's next holder ends the jobs. shell must write as the owner of the borrowed lease.
func (h *Host) StopUnheld(ctx context.Context, shell *commands.Shell, t commands.Tenure) error {
	jobs := map[string]job.Record{}
	err := h.reader().ScanAll(ctx, t.Lease.ID, func(key string, j job.Record, unreadable error) {
		if unreadable == nil {
			jobs[key] = j
		}
	})
	if err != nil {
		return err
	}

	for _, j := range jobs {
		why, err := h.whyCancelled(j)
		if err == nil && why != "" {
			err = shell.Complete(ctx, t, stoppedResult(t, j, why))
		}
		if err != nil {
			return err
		}
	}

	return nil
}
