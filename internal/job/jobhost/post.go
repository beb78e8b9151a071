package jobhost

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
)

// errGivenUp is what Perform returns if a person's reply has not reached the customer. It is final; see Deps.after.
var errGivenUp = errors.New("the reply was not delivered")

// offerFunc is the type of turn.Worker.Deliver.
type offerFunc = func(context.Context, turn.Delivery) (again time.Time, failed error)

// post carries out an effect of the kind Post or PostReply, and returns when the post has ended.
func (d *Deps) post(ctx context.Context, t commands.Tenure, j job.Record, e job.Effect, offer offerFunc) (err error) {
	if e.Kind == job.PostReply {
		return d.postReply(ctx, t, j, job.Message(j, e.N), offer)
	}

	delivery := turn.Delivery{Tenure: t, ReplyTo: j.Baggage.ReplyTo, For: j.Baggage.ReplyFor, Conversation: j.Conversation, Chain: j.Baggage.Chain, Notice: e.Notice()}
	delivery.Escalated = e.Notice() && j.Taking != nil
	delivery.OwedSince = j.Since
	if e.ID != job.FinishedID(j.ID()) { // a fixed text, and a restore may have changed Since
		delivery.OwedSince = j.Created
	}
	if delivery.Completion, err = d.result(ctx, t, j, e.ID); err != nil {
		return err
	}
	d.deliver(ctx, delivery, offer)

	return context.Cause(ctx)
}

func (d *Deps) postReply(ctx context.Context, t commands.Tenure, j job.Record, reply events.JobMessage, offer offerFunc) error {
	m, err := d.reader().Said(ctx, j, reply)
	if errors.Is(err, events.ErrNotFound) { // an erasure has removed it
		return errGivenUp
	}
	if err != nil {
		return err
	}

	b := m.Baggage
	delivery := turn.Delivery{Tenure: t, ReplyTo: b.ReplyTo, For: b.ReplyFor, Conversation: m.Conversation, Chain: b.Chain, Person: reply.By}
	delivery.Completion = completion(t, []string{m.ID}, 1)
	delivery.Completion.Reply = m.Data
	delivery.OwedSince = reply.At
	if identity.Unnamed(reply.By) { // it would mean nothing to a customer
		delivery.Person = cmp.Or(d.Company().Name, reply.By)
	}

	if !d.deliver(ctx, delivery, offer) || d.erased(m) { // a post to an erased customer ends without a failure
		return cmp.Or(context.Cause(ctx), errGivenUp)
	}

	return nil
}

// deliver waits for the end of a post, and reports whether it was a good one. The deliverer bounds the retries, and logs a final
// failure.
func (d *Deps) deliver(ctx context.Context, delivery turn.Delivery, offer offerFunc) bool {
	if d.Worker.Deliver == nil {
		return true
	}

	for {
		again, failed := offer(ctx, delivery)
		if failed != nil && !errors.Is(failed, job.ErrTaken) && d.Undelivered != nil {
			d.Undelivered(delivery.Tenure.Lease.ID, failed)
		}
		if failed != nil || again.IsZero() {
			return failed == nil
		}
		if !retry.Sleep(ctx, time.Until(again)) {
			return false
		}
	}
}

// after returns what j becomes by a try at e for which Perform has returned result. An error means that e is still owed.
func (d *Deps) after(j job.Record, e job.Effect, result error) (_ job.Record, changed bool, _ error) {
	switch {
	case result != nil && !errors.Is(result, errGivenUp):
		return j, false, result
	case result != nil:
		j, changed = job.GivenUp(j, e)
	default:
		j, changed = job.Performed(j, e)
	}
	return j, changed, nil
}
