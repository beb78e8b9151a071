package graph

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/projections"
)

// Completion answers from the view, which may lag behind the ledger.
func (q queryResolver) Completion(ctx context.Context, handle, eventID string) (*model.Completion, error) {
	if err := token("handle", handle); err != nil {
		return nil, err
	}
	if eventID == "" || len(eventID) > events.MaxMailID {
		return nil, model.Badf("eventId", "an event id has 1 to %d bytes", events.MaxMailID)
	}
	return q.completion(ctx, intake.Ref{Handle: handle, ID: eventID})
}

// LastCompletion answers from the view, as Completion does.
func (q queryResolver) LastCompletion(ctx context.Context, handle, eventID string) (*model.Completion, error) {
	if err := errors.Join(token("handle", handle), line("eventId", eventID, events.MaxMailID)); err != nil {
		return nil, err
	}
	return q.completion(ctx, intake.Ref{Handle: handle, ID: eventID, Follow: true})
}

func (q queryResolver) completion(ctx context.Context, ref intake.Ref) (*model.Completion, error) {
	snapshot := *q.intake
	snapshot.View = readingOf(ctx).read
	c, found, err := snapshot.Read(ctx, principalOf(ctx), ref)
	if err != nil || !found {
		return nil, err
	}
	return completionOf(c), nil
}

func completionOf(c projections.Completion) *model.Completion {
	epoch := model.Epoch(c.Epoch)
	return &model.Completion{
		Handle: c.Handle, WorkKey: text(c.WorkKey), EventIds: c.EventIDs, Epoch: &epoch,
		Node: text(c.Owner.NodeID()), At: c.At, Outcome: string(outcome.Reported(c)), Skipped: c.Skipped,
		Attempts: &c.Attempts, Reply: model.JSON(c.Reply), ReplyBytes: &c.ReplyBytes, Why: text(c.Why), Erased: c.Erased,
	}
}
