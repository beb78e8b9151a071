package meter

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

const (
	maxQueued = 100_000 // records that wait for the broker
	maxBatch  = 256
)

// outbox stores records in order, and retries until the broker has them.
type outbox struct {
	shell *commands.Shell
	log   *slog.Logger
	wake  chan struct{} // one slot

	mu       sync.Mutex // guards what follows
	queue    []events.Event
	stored   int           // records so far
	dropped  int           // since that was last logged
	position uint64        // of the last stored record
	progress chan struct{} // closed and replaced when stored grows
}

// put queues a record. A full queue still takes those of capped seats, which stop working until it has drained.
func (o *outbox) put(e events.Event, capped bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if len(o.queue) >= maxQueued && !capped {
		o.dropped++
		return
	}
	o.queue = append(o.queue, e)
	select {
	case o.wake <- struct{}{}:
	default:
	}
}

// flush waits until all that was queued before is stored. If it had to wait, it returns the position reached.
func (o *outbox) flush(ctx context.Context) (position uint64, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for goal := o.stored + len(o.queue); o.stored < goal && err == nil; position = o.position {
		progress := o.progress
		o.mu.Unlock()
		select {
		case <-progress:
		case <-ctx.Done():
			err = fmt.Errorf("%w: USAGE has not stored this node's charges yet", events.ErrUnavailable)
		}
		o.mu.Lock()
	}
	return position, err
}

// run stores records until ctx ends, and then tries once more.
func (o *outbox) run(ctx context.Context) {
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-o.wake:
		}
		err := o.drain(ctx, maxBatch)
		if err != nil && ctx.Err() == nil {
			o.log.Warn("usage_write_failed", "err", err, "do", "nothing if it passes: the node retries, and meanwhile seats under a cap wait")
		}
		for pauses := retry.Backoff(retryPause, maxPause); err != nil && retry.Sleep(ctx, pauses.NextBackOff()); {
			err = o.drain(ctx, 1) // a broker without room for batches still takes single writes
		}
		o.reportLoss(false)
	}
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), brokerTimeout)
	defer cancel()
	o.reportLoss(o.drain(last, maxBatch) != nil)
}

// drain empties the queue. Its first writes have at most size records.
func (o *outbox) drain(ctx context.Context, size int) error {
	for writes := 0; ; writes++ {
		if writes == maxBatch {
			size = maxBatch
		}
		o.mu.Lock()
		batch := slices.Clone(o.queue[:min(len(o.queue), size)])
		o.mu.Unlock()
		if len(batch) == 0 {
			return nil
		}
		began := time.Now()
		writing, cancel := context.WithTimeout(ctx, brokerTimeout)
		position, err := o.shell.RecordUsage(writing, batch...)
		cancel()
		if err != nil {
			return err
		}
		o.mu.Lock()
		o.queue, o.stored, o.position = o.queue[len(batch):], o.stored+len(batch), position
		close(o.progress)
		o.progress = make(chan struct{})
		o.mu.Unlock()
		if len(batch) < maxBatch {
			retry.Sleep(ctx, timing.Gather(len(batch), time.Since(began)))
		}
	}
}

// reportLoss logs the records that were dropped, and those in the queue if it is abandoned.
func (o *outbox) reportLoss(abandoned bool) {
	o.mu.Lock()
	lost := o.dropped
	if o.dropped = 0; abandoned {
		lost += len(o.queue)
	}
	o.mu.Unlock()
	if lost > 0 {
		o.log.Warn("usage_not_recorded", "records", lost, "do", "compare `tenure usage` with your provider's figures: it may show too little")
	}
}
