package jobhost

import (
	"context"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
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

	// An escalation goes on for the customer who asked for it. If its turn also had the erased customer's mail, its chain is erased.
	if job.Taken(j) && j.Taking.Escalated && !notOfOther(events.JobMessage{Sender: j.Sender, Chain: j.Baggage.Chain}) {
		next := job.Successor(j, job.Customer{Sender: j.Sender, Name: j.SenderName, Baggage: j.Baggage}, spared...)
		next.Post = j.Post // under the same id, so that it is sent once
		return next, nil
	}

	var others []job.Customer
	for _, m := range slices.Backward(spared) {
		said, err := Reader{d.Store}.Said(ctx, j, m)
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
		data, err := Load(ctx, d.Store, j, m.Body)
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

// takeForOthers stores the successor of a job that is to be erased, if it needs one.
func (s *seat) takeForOthers(ctx context.Context, key string) error {
	return s.floors.with(ctx, s.get(key).Conversation, wholeFloor, func() error {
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
