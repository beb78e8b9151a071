package jobhost

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/turn"
)

// successorOf returns the taking that follows j when one customer of a shared conversation is erased, or the zero value if j has
// nothing of other customers. It has their mail and the replies to them, so none is lost, reordered or repeated. If a person has
// the conversation, it stays with her, and no turn starts that reads what the erasure has yet to remove.
func (d *Deps) successorOf(ctx context.Context, j job.Record) (job.Record, error) {
	c := d.Company()
	notOfOther := func(m events.JobMessage) bool {
		_, ofCompany := c.Role(m.Sender)
		ofCustomer := m.Sender != "" && !ofCompany || job.IsReplyID(m.ID)
		return !ofCustomer || m.Chain == "" || d.erased(events.Mail{Handle: j.Handle, ID: m.ID, Baggage: events.Baggage{Chain: m.Chain}})
	}

	spared, err := d.withBodies(ctx, j, slices.DeleteFunc(slices.Clone(job.Messages(j)), notOfOther))
	if err != nil || j.Conversation == "" {
		return job.Record{}, err
	}

	// If the suspended work has any of the erased customer's mail, the erasure names the mail that would resume it.
	if job.OwesAnswer(j) && !notOfOther(events.JobMessage{ID: job.FinishedID(j.ID()), Sender: j.Sender, Chain: j.Baggage.Chain}) {
		next := job.WithWork(j, spared...)
		if d.mayRepeat(j) {
			next = job.End(next, events.JobCancelled, job.WhyMayBeDone, utcNow())
		}
		return d.withValues(ctx, j, next)
	}

	// Without that work, an escalation still waits for its person, unless the erased customer has asked for it.
	if job.Taken(j) && j.Taking.Escalated && !notOfOther(events.JobMessage{Sender: j.Sender, Chain: j.Baggage.Chain}) {
		next := job.Successor(j, job.Customer{Sender: j.Sender, Name: j.SenderName, Baggage: j.Baggage}, spared...)
		next.Post = j.Post // under the same id, so that it is sent once
		return next, nil
	}

	var others []job.Customer
	for _, m := range slices.Backward(spared) {
		said, err := d.reader().Said(ctx, j, m)
		if err != nil {
			return job.Record{}, err
		}
		others = append(others, job.CustomerOf(said, m.At))
	}
	if len(others) == 0 {
		return job.Record{}, nil
	}

	return job.Successor(j, job.Newest(others), spared...), nil
}

// withBodies returns those messages of j whose bodies are still stored, in a form that another job can store.
func (d *Deps) withBodies(ctx context.Context, j job.Record, messages []events.JobMessage) (whole []events.JobMessage, _ error) {
	for _, m := range messages {
		data, err := d.reader().Load(ctx, j, m.Body)
		if errors.Is(err, events.ErrNotFound) {
			continue
		}
		if err != nil {
			return nil, err
		}

		m.Body = events.JobData{Bytes: data}
		whole = append(whole, m)
	}

	return whole, nil
}

// mayRepeat reports whether a resume of the successor of j could repeat something, since it would not know of the attempts at j. A
// job that is ready again after an attempt has done only what its recorded calls show, and only the seat's holder has those.
func (d *Deps) mayRepeat(j job.Record) bool {
	if j.Attempts == 0 {
		return false
	}

	called := len(d.Turns.CallsFor(j.Handle, []string{job.FinishedID(j.ID())})) > 0
	held := len(d.Records.Jobs(j.Handle)) > 0

	return j.State != events.JobReady || called || !held
}

// withValues loads the values that next has copied from j, because a part belongs to one job.
func (d *Deps) withValues(ctx context.Context, j, next job.Record) (job.Record, error) {
	for _, v := range job.Values(&next) {
		data, err := d.reader().Load(ctx, j, *v)
		if err != nil && !errors.Is(err, events.ErrNotFound) { // a job that has ended erases its context
			return job.Record{}, err
		}
		*v = events.JobData{Bytes: data}
	}

	return next, nil
}

// yieldToSuccessor ends the escalation j and returns turn.ErrJobEnded if it has a successor, which resumes in its place. The
// caller has marked j as resuming, so takeForOthers either has finished or will refuse.
func (s *seat) yieldToSuccessor(ctx context.Context, j job.Record) error {
	if j.Taking == nil {
		return nil
	}

	return s.floors.with(ctx, j.Conversation, 1, func() error {
		if s.get(job.SuccessorKey(j.Key)).Kind == "" {
			return nil
		}
		return cmp.Or(s.endMoved(ctx, j.Key), turn.ErrJobEnded)
	})
}

// takeForOthers stores the successor of a job that is to be erased, if it needs one.
func (s *seat) takeForOthers(ctx context.Context, key string) error {
	return s.floors.with(ctx, s.get(key).Conversation, wholeFloor, func() error {
		if j := s.get(key); j.Taking != nil && s.resuming(key) { // the erasure does not stop that turn if it is another customer's
			return fmt.Errorf("%w: %s is being resumed", events.ErrBusy, j.ID())
		}

		next, err := s.successorOf(ctx, s.get(key))
		if err != nil || next.Kind == "" {
			return err
		}
		return s.create(ctx, next)
	})
}

// takeForOthers stores the successor of j on a borrowed lease, unless stored has it already, and returns it.
func (x *retiring) takeForOthers(ctx context.Context, j job.Record, stored map[string]job.Record) (job.Record, error) {
	if next, found := stored[job.SuccessorKey(j.Key)]; found {
		return next, nil
	}

	next, err := x.deps.successorOf(ctx, j)
	if err != nil || next.Kind == "" {
		return next, err
	}

	next, parts := job.Split(next)
	for _, p := range parts {
		if err := x.shell.StoreJobPart(ctx, x.tenure, p); err != nil {
			return next, err
		}
	}

	return next, x.store(ctx, next)
}
