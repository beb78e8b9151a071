package graph

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/projections"
)

// maxFollowed bounds the turns of one piece of work that a request follows.
const maxFollowed = 1000

// followWork gets the completion of id. With follow, it goes on through jobs and questions to the last one.
func followWork(id string, follow bool, get func(id string) (projections.Completion, bool, error)) (projections.Completion, bool, error) {
	for range maxFollowed {
		c, found, err := get(id)
		if err != nil || !found || !follow || c.Next == "" {
			return c, found, err
		}
		id = c.Next
	}
	return projections.Completion{}, false, &model.Error{Code: model.TooComplex, Message: "the work has too many turns to follow at once; go on from the id " + id}
}

// LastCompletion answers from the view, as Completion does.
func (q queryResolver) LastCompletion(ctx context.Context, handle, eventID string) (last *model.Completion, err error) {
	if err := errors.Join(token("handle", handle), line("eventId", eventID, events.MaxMailID)); err != nil {
		return nil, err
	}
	err = readingOf(ctx).read(ctx, func(reader projections.Reader) error {
		c, found, err := followWork(eventID, true, func(id string) (projections.Completion, bool, error) { return reader.Completion(handle, id) })
		if found {
			last = completionOf(c)
		}
		return err
	})
	return last, err
}
