package graph

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// maxFollowed bounds the turns of one piece of work that a request follows.
const maxFollowed = 1000

// parkedCheckInterval is how often a waiting request looks for parked mail in this node's view.
const parkedCheckInterval = time.Second

// followWork goes on from a completion, through jobs and questions, to the last one.
func followWork(c projections.Completion, next func(projections.Completion) (projections.Completion, bool, error)) (_ projections.Completion, found bool, err error) {
	for range maxFollowed {
		if c.Next == "" {
			return c, true, nil
		}
		if c, found, err = next(c); err != nil || !found {
			return c, false, err
		}
	}
	return projections.Completion{}, false, &model.Error{Code: model.TooComplex, Message: "the work has too many turns to follow at once; go on from the id " + c.EventID}
}

// readWork returns the completion of a mail, or with follow the one that ends its work.
func readWork(r projections.Reader, handle, id string, follow bool) (projections.Completion, bool, error) {
	c, found, err := r.Completion(handle, id)
	if !found || !follow {
		return c, found, err
	}
	return followWork(c, func(c projections.Completion) (projections.Completion, bool, error) { return nextCompletion(r, c) })
}

// nextCompletion returns the completion of the mail that continues c. Parked mail has none in the ledger, so that it
// can be replayed. Until it is, the work has failed.
func nextCompletion(r projections.Reader, c projections.Completion) (projections.Completion, bool, error) {
	if next, found, err := r.Completion(c.Handle, c.Next); err != nil || found {
		return next, found, err
	}
	p, found, err := parkedContinuation(r, c)
	if !found || p.Decided != nil && p.Decided.How != projections.DecidedDropped {
		return projections.Completion{}, false, err
	}
	return projections.Completion{
		Handle: c.Handle, EventID: c.Next, EventIDs: []string{c.Next}, Epoch: c.Epoch, Owner: c.Owner, At: p.At, Attempts: p.Attempts,
		Outcome: events.OutcomeFailed, Why: "the mail that continues the work was parked: " + p.Reason,
	}, true, nil
}

// parkedContinuation returns the newest record in DEAD of the mail that continues c.
func parkedContinuation(r projections.Reader, c projections.Completion) (projections.Parked, bool, error) {
	oldest := c.At.Add(-time.Hour) // the two streams may have different clocks
	for before := uint64(0); ; {
		page, err := r.Parked(c.Handle, true, before, 32)
		for _, p := range page.Items {
			if before = p.Position; p.EventID == c.Next || p.At.Before(oldest) {
				return p, p.EventID == c.Next, nil
			}
		}
		if err != nil || !page.More {
			return projections.Parked{}, false, err
		}
	}
}

// awaitWork is readWork, but waits until there is a result or ctx ends.
func (d *Deps) awaitWork(ctx context.Context, handle, id string, follow bool) (projections.Completion, bool, error) {
	c, err := d.Completions.Await(ctx, handle, id)
	if err != nil || !follow {
		return c, err == nil, err
	}
	return followWork(c, func(c projections.Completion) (next projections.Completion, found bool, err error) {
		for !found {
			waiting, cancel := context.WithTimeout(ctx, parkedCheckInterval)
			next, err = d.Completions.Await(waiting, handle, c.Next)
			cancel()
			if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
				return next, err == nil, err
			}
			_ = d.Views.View(ctx, func(r projections.Reader) (err error) { // an unreadable view is no reason to stop waiting
				next, found, err = nextCompletion(r, c)
				return err
			})
		}
		return next, true, nil
	})
}

// LastCompletion answers from the view, as Completion does.
func (q queryResolver) LastCompletion(ctx context.Context, handle, eventID string) (last *model.Completion, err error) {
	if err := errors.Join(token("handle", handle), line("eventId", eventID, events.MaxMailID)); err != nil {
		return nil, err
	}
	err = readingOf(ctx).read(ctx, func(reader projections.Reader) error {
		c, found, err := readWork(reader, handle, eventID, true)
		if found {
			last = completionOf(c)
		}
		return err
	})
	return last, err
}
