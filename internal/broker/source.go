package broker

import (
	"context"
	"errors"
	"fmt"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/events"
)

// A Source reads and decodes ahead while its reader is at work. On two processors a rebuild then folds in one half of the
// time and reads in the other. And in a burst the consumer stays near the end, where its filters are cheap: see catchUp.
const (
	aheadBatches = 256
	aheadBytes   = 2 * pullBytes
	eventBytes   = 512 // what a decoded event takes besides its data, roughly
)

// Source reads a stream as decoded events, in order, from a position on.
type Source struct {
	store   Store
	filters map[events.Stream][]string

	// Foreign, if not nil, is told of every foreign message that is passed over, from
	// a goroutine of the source's own.
	Foreign func(events.Message)

	// PassUnknown makes Follow pass over events that only a newer build can read.
	PassUnknown bool

	pending uint64 // of the batch that is handed over
}

// NewSource returns a source of the fleet's events. Of FLEET it reads the edges
// only: renewals carry nothing that a reader of ownership keeps
// (docs/design/event-log.md).
func NewSource(store Store) *Source {
	return &Source{store: store, filters: map[events.Stream][]string{events.StreamFleet: store.Subjects().FleetEdges()}}
}

// batch is what a Source hands over at once.
type batch struct {
	events   []events.Recorded
	caughtUp bool // when it was read
	pending  uint64
	bytes    int64 // its part of aheadBytes
}

// with adds the batches that wait already, so that a slow reader pays for fewer commits. It stops once there are
// MaxFollow events or more.
func (b batch) with(waiting <-chan batch) batch {
	for len(waiting) > 0 {
		if len(b.events) >= MaxFollow {
			b.caughtUp = false
			break
		}

		next := <-waiting
		b = batch{append(b.events, next.events...), next.caughtUp, next.pending, b.bytes + next.bytes}
	}

	return b
}

// Pending returns how many messages the broker had yet to send after the present batch, 0 if that is
// not known. Only the function to which Follow hands the batches may call it.
func (s *Source) Pending() uint64 { return s.pending }

// Follow hands decoded batches to fn, one at a time and in the caller's goroutine,
// until ctx ends. It stops at the first message that this build cannot read, with
// *events.UnknownError or *events.DecodeError, after handing over what
// comes before it. It passes over foreign messages, and over nothing else unless told to.
func (s *Source) Follow(ctx context.Context, st events.Stream, from uint64, fn func(batch []events.Recorded, caughtUp bool) error) error {
	reading, cancel := context.WithCancel(ctx)
	defer cancel()
	batches := make(chan batch, aheadBatches)
	room := semaphore.NewWeighted(aheadBytes)
	var ended error // set before batches is closed
	go func() {
		defer close(batches)
		ended = s.read(reading, st, from, batches, room)
	}()
	stop := func(why error) error {
		cancel()
		for range batches { // until the reading has ended
		}
		return why
	}
	for b := range batches {
		if ctx.Err() != nil {
			return stop(context.Cause(ctx))
		}

		b = b.with(batches)
		room.Release(b.bytes)
		s.pending = b.pending
		if err := fn(b.events, b.caughtUp); err != nil {
			return stop(err)
		}
	}
	return ended
}

// read puts the decoded batches of the stream into batches until ctx ends.
func (s *Source) read(ctx context.Context, st events.Stream, from uint64, batches chan<- batch, room *semaphore.Weighted) error {
	put := func(b batch) error {
		if room.Acquire(ctx, b.bytes) != nil {
			return context.Cause(ctx)
		}
		select {
		case batches <- b:
			return nil
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return s.store.Stream(st).Follow(ctx, from, s.filters[st], func(msgs []events.Message, caughtUp bool) error {
		decoded := make([]events.Recorded, 0, len(msgs))
		for _, msg := range msgs {
			if msg.Foreign() {
				if s.Foreign != nil {
					s.Foreign(msg)
				}
				continue
			}
			r, err := events.Decode(s.store.Subjects(), msg)
			if s.PassUnknown && errors.As(err, new(*events.UnknownError)) {
				continue
			}
			if err != nil {
				if len(decoded) > 0 {
					if ended := put(batch{events: decoded}); ended != nil {
						return ended
					}
				}
				return fmt.Errorf("read %s: %w", st, err)
			}
			s.store.floors().note(msg.Subject, msg.Seq)
			decoded = append(decoded, r)
		}
		b := batch{events: decoded, caughtUp: caughtUp}
		for _, msg := range msgs {
			b.pending = msg.Pending
			b.bytes = min(b.bytes+int64(len(msg.Data))+eventBytes, aheadBytes)
		}
		return put(b)
	})
}
