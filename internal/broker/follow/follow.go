// Package follow brings a reader up to date with a stream.
//
// Walk asks the leader for one message after another. It suits a few messages under one filter, and its answers can
// decide things. Read takes many messages from a consumer, which may be on a replica. A reader that keeps what it has
// read between calls remembers a Position. To stay up to date without end, use broker.Stream.Follow itself.
package follow

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"math"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// End, as the last position to read, is wherever the stream ends.
const End = math.MaxUint64

// Next is broker.Stream.Next, or broker.Facts.Next, which passes over foreign messages.
type Next func(ctx context.Context, filter string, from uint64) (events.Message, error)

// Walk yields the messages under filter at the positions from..to, oldest first. An error is the last thing it yields.
func Walk(ctx context.Context, next Next, filter string, from, to uint64) iter.Seq2[events.Message, error] {
	return func(yield func(events.Message, error) bool) {
		for at := from; at <= to; {
			m, err := next(ctx, filter, at)
			if errors.Is(err, events.ErrNotFound) || err == nil && m.Seq > to {
				return
			}
			if !yield(m, err) || err != nil {
				return
			}
			at = m.Seq + 1
		}
	}
}

// Stream is the part of broker.Stream that Read needs.
type Stream interface {
	Follow(ctx context.Context, from uint64, filters []string, fn func(batch []events.Message, caughtUp bool) error) error
}

// Span says which messages Read reads, and how long it waits for them.
type Span struct {
	From, To uint64   // both included
	Filters  []string // none: all subjects

	// More is asked whether to wait on if the stream says that the reader has caught up before To. A leader that was
	// just elected may know of fewer messages than its predecessor. If More is nil, the stream is believed.
	More func(context.Context) (bool, error)

	// Patience, if set, is how long the stream may give no message. Name names the stream in the error.
	Patience time.Duration
	Name     events.Stream
}

// Always is the More of a reader that knows of a message at To or after it.
func Always(context.Context) (bool, error) { return true, nil }

var errDone = errors.New("the span has been read")

// Read yields the messages of a span, oldest first. An error is the last thing it yields.
func Read(ctx context.Context, stream Stream, span Span) iter.Seq2[events.Message, error] {
	return func(yield func(events.Message, error) bool) {
		ctx, stop := context.WithCancelCause(ctx)
		defer stop(nil)
		var stall *time.Timer
		if span.Patience > 0 {
			stall = time.AfterFunc(span.Patience, func() {
				stop(fmt.Errorf("%w: %s gave nothing for %v", events.ErrUnavailable, span.Name, span.Patience))
			})
			defer stall.Stop()
		}
		left := false // the reader has left its loop, so another yield would panic
		err := stream.Follow(ctx, span.From, span.Filters, func(batch []events.Message, caughtUp bool) error {
			if stall != nil && len(batch) > 0 { // a consumer that is made again and again gives empty batches
				stall.Reset(span.Patience)
			}
			for _, m := range batch {
				if m.Seq > span.To {
					return errDone
				}
				left = !yield(m, nil)
				if left || m.Seq == span.To {
					return errDone
				}
			}
			if !caughtUp {
				return nil
			}
			if span.More != nil {
				if more, err := span.More(ctx); more || err != nil {
					return err
				}
			}
			return errDone
		})
		if !left && !errors.Is(err, errDone) { // if ctx ends meanwhile, Follow returns its cause instead of errDone
			yield(events.Message{}, err)
		}
	}
}

// Position is how far a reader has read one stream. The zero value has read nothing.
type Position struct {
	Seq     uint64
	created time.Time // of the stream that Seq counts in
}

// Resume reports whether the reader can read on in a stream that was created at that time and ends at last. If the
// stream was recreated or set back, the reader must forget what it has read, and p moves to the stream's start.
func (p *Position) Resume(created time.Time, last uint64) bool {
	if created.Equal(p.created) && last >= p.Seq {
		return true
	}
	*p = Position{created: created}
	return false
}
