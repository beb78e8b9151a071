package coalesce

import (
	"context"
	"errors"
	"slices"
	"sync"
)

// A Batcher is a group commit: one batch is sent at a time, and the items that come meanwhile share the next.
type Batcher[In, Out any] struct {
	send func(context.Context, []In) []Out
	turn chan struct{} // one slot; its holder sends

	mu      sync.Mutex
	pending []*call[In, Out]
}

type call[In, Out any] struct {
	item   In
	result chan Out // one slot
}

// NewBatcher returns a Batcher. send returns a result for each item, in order. It gets the context of one of the callers.
func NewBatcher[In, Out any](send func(context.Context, []In) []Out) *Batcher[In, Out] {
	return &Batcher[In, Out]{send: send, turn: make(chan struct{}, 1)}
}

// Do returns the item's result. After an error, such as the end of ctx, the item may have been sent.
func (b *Batcher[In, Out]) Do(ctx context.Context, item In) (result Out, _ error) {
	c := &call[In, Out]{item, make(chan Out, 1)}
	b.mu.Lock()
	b.pending = append(b.pending, c)
	b.mu.Unlock()

	select {
	case result = <-c.result:
		return result, nil
	case <-ctx.Done():
		b.withdraw(c)
		return result, context.Cause(ctx)
	case b.turn <- struct{}{}:
	}
	defer func() { <-b.turn }()

	if len(c.result) == 0 {
		b.flush(ctx)
	}

	if len(c.result) == 0 {
		return result, errors.New("the sender of the batch has panicked")
	}

	return <-c.result, nil
}

func (b *Batcher[In, Out]) withdraw(c *call[In, Out]) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.pending = slices.DeleteFunc(b.pending, func(other *call[In, Out]) bool { return other == c })
}

func (b *Batcher[In, Out]) flush(ctx context.Context) {
	b.mu.Lock()
	calls := b.pending
	b.pending = nil
	b.mu.Unlock()

	items := make([]In, len(calls))
	for i, c := range calls {
		items[i] = c.item
	}

	for i, result := range b.send(ctx, items) {
		calls[i].result <- result
	}
}
