package graph

import (
	"cmp"
	"context"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/projections"
)

const (
	// completionsRest is how long a subscriber that has caught up leaves the views alone. They change with every turn of
	// every seat, and there may be thousands of subscribers.
	completionsRest = 100 * time.Millisecond
	completionsPoll = time.Second // if nothing says when the views change
)

// Completions follows the view of turns. The view masks what was erased, which the log does not.
func (s subscriptionResolver) Completions(ctx context.Context, handle, after *string) (<-chan *model.CompletedTurn, error) {
	filter, badFilter := turnFilter(handle, nil, nil)
	if badFilter == nil && handle != nil {
		badFilter = s.addressed(ctx, *handle)
	}
	reached, badStart := s.completionsAfter(ctx, after)
	if err := cmp.Or(badFilter, badStart); err != nil {
		return nil, err
	}
	leave, err := s.subscribers.enter(ctx)
	if err != nil {
		return nil, err
	}

	to := make(chan *model.CompletedTurn)
	go func() {
		defer close(to)
		defer leave()
		err := s.code.guarded(ctx, func() error { return s.sendCompletions(ctx, filter, reached, to) })
		if ctx.Err() == nil {
			endedBy(ctx, s.code.present(ctx, s.code.code(ctx, err, "completions")))
		}
	}()

	return to, nil
}

// completionsAfter returns the position of WORK after which a subscription begins.
func (s subscriptionResolver) completionsAfter(ctx context.Context, cursor *string) (uint64, error) {
	c := s.deps.Views.Copy(events.StreamWork)
	switch {
	case c.State == projections.CopyRebuilding, c.State == projections.CopyOutOfService:
		return 0, &projections.NotServedError{Stream: c.Stream, State: c.State, Why: c.Why}
	case cursor == nil:
		return c.Position, nil
	}

	position, err := positionBefore(cursorTurn, cursor)
	if err != nil {
		return 0, err
	}
	bounds, err := s.deps.Events.Bounds(ctx, events.StreamWork)
	if err == nil {
		_, err = bounds.from(position)
	}

	return position, err
}

// sendCompletions runs until ctx ends, or says why it cannot go on. It reads one turn at a time, so that a slow reader
// holds no backlog that an erasure would miss.
func (s subscriptionResolver) sendCompletions(ctx context.Context, f projections.TurnFilter, reached uint64, to chan<- *model.CompletedTurn) error {
	for ctx.Err() == nil {
		awaitChange := s.watchViews()
		c, found, err := s.turnAfter(ctx, f, reached)
		switch {
		case err != nil:
			return err
		case !stillAdmitted(ctx):
			return errLeft
		case !found:
			awaitChange(ctx)
			continue
		}

		select {
		case to <- completedTurnOf(c):
			reached = c.Position
		case <-ctx.Done():
		}
	}

	return context.Cause(ctx)
}

// watchViews returns a function that waits until the views may have changed since the call of watchViews.
func (s subscriptionResolver) watchViews() func(context.Context) {
	if s.deps.ViewsChanged == nil {
		return func(ctx context.Context) { retry.Sleep(ctx, completionsPoll) }
	}
	changed := s.deps.ViewsChanged()

	return func(ctx context.Context) {
		retry.Sleep(ctx, completionsRest)
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

func (s subscriptionResolver) turnAfter(ctx context.Context, f projections.TurnFilter, position uint64) (c projections.Completion, found bool, err error) {
	err = s.deps.Views.View(ctx, func(reader projections.Reader) (err error) {
		c, found, err = reader.TurnAfter(f, position)
		return err
	})
	return c, found, err
}

func completedTurnOf(c projections.Completion) *model.CompletedTurn {
	return &model.CompletedTurn{
		Cursor: cursorOf(cursorTurn, strconv.FormatUint(c.Position, 10)), Completion: completionOf(c),
		Conversation: text(orZero(c.Detail).Conversation), Next: text(c.Next),
	}
}
