package broker

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Limits of a queue.
const (
	// maxSent is how many writes of a stream are on their way at a time. With few, the stream is idle
	// between them.
	maxSent = 16
	// queuedFor is how long a write waits for those before it. One of them may never be answered.
	queuedFor = 500 * time.Millisecond
)

// queue holds back the writes of a stream on a single server. The server takes all that have arrived, flushes
// them one after the other, and answers none before the last. Without a queue, the writers of many seats move
// from stream to stream together, and leave the other streams idle.
//
// A nil queue holds nothing back: several servers flush together what has arrived.
type queue chan struct{}

func newQueue(replicas int) queue {
	if replicas > 1 {
		return nil
	}
	return make(queue, maxSent)
}

// enter waits until a write may be sent. Call leave once it is answered. After an error, it must not be sent.
func (q queue) enter(ctx context.Context) (leave func(), err error) {
	if q == nil {
		return func() {}, nil
	}
	leave = func() { <-q }
	select {
	case q <- struct{}{}:
		return leave, nil
	default:
	}
	patience := time.NewTimer(queuedFor)
	defer patience.Stop()
	select {
	case q <- struct{}{}:
		return leave, nil
	case <-patience.C:
		return func() {}, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: the write was not sent: %w", events.ErrUnavailable, context.Cause(ctx))
	}
}
