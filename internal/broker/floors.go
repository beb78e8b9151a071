package broker

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Limits of waiting for a leader that is behind.
const (
	// behindFor is how long to ask a leader again that has less than this process has
	// seen. A lagging leader catches up within milliseconds, and one that was cut off
	// steps down after 10 s.
	behindFor = 12 * time.Second
	// floorsFor is for how long a position is remembered at least: longer than a leader
	// can be behind.
	floorsFor = 30 * time.Second
	// maxFloors bounds what is remembered: a reader that begins at the log's start sees
	// every subject there is within seconds.
	maxFloors = 50_000
)

// floors remembers the newest position that this process has lately seen of each subject,
// from its reads, acknowledgements and refusals. A leader can answer with less: the
// followers of a replicated stream may apply an event, and hand it to their readers, before
// the leader does; and a deposed leader goes on answering for some seconds. A process that
// acts on an event must not decide on a log without it.
type floors struct {
	streams positions

	mu       sync.Mutex
	now, old map[string]uint64 // by subject, and by its parent with a wildcard
	since    time.Time         // when now was begun
}

// note records that subject has reached seq.
func (s *floors) note(subject string, seq uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.since) > floorsFor || len(s.now) >= maxFloors {
		s.old, s.now, s.since = s.now, map[string]uint64{}, time.Now()
	}
	for _, filter := range [...]string{subject, parentOf(subject) + ".*"} {
		s.now[filter] = max(s.now[filter], seq)
	}
}

// of is the position that the leader must have reached for its answer about filter to count.
func (s *floors) of(filter string) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return max(s.now[filter], s.old[filter])
}

// forget drops a position at which the leader no longer has anything.
func (s *floors) forget(filter string, seq uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range []map[string]uint64{s.now, s.old} {
		if m[filter] <= seq {
			delete(m, filter)
		}
	}
}

// newest is Last for any message, foreign ones too.
func (f Facts) newest(ctx context.Context, filter string) (events.Message, error) {
	s, floor := f.store.Stream(f.name), f.store.floors().of(filter)
	_, replicated := s.(sureStream)
	m, err := s.Last(ctx, filter)
	if err == nil && replicated && m.Seq > floor { // a deposed leader may answer the next read
		f.store.floors().note(m.Subject, m.Seq)
	}
	if m.Seq >= floor || noAnswer(err) {
		return m, err
	}
	asking, cancel := context.WithTimeout(ctx, behindFor)
	defer cancel()
	for pauses := retry.Backoff(settlePauseMin, settlePauseMax); ; {
		info, doubt := InfoAt(asking, s, floor)
		m, err = s.Last(asking, filter)
		if m.Seq >= floor || noAnswer(err) {
			return m, err
		}
		reached := info.Last >= floor
		if replicated && doubt == nil && reached { // a deposed leader may have answered Last, and its successor Info
			if seen, err := s.Get(asking, floor); noAnswer(err) || (err == nil && covered(filter, seen.Subject)) {
				return seen, err
			}
		}
		switch proven := doubt == nil && (reached || replicated); {
		case !proven && retry.Sleep(asking, pauses.NextBackOff()):
			continue
		case !proven && (doubt != nil || ctx.Err() != nil):
			return events.Message{}, fmt.Errorf("%w: the leader of %s has not reached position %d of %s, which this node has read", events.ErrUnavailable, f.name, floor, filter)
		}
		// The message there was removed. Or the stream was set back, which is for those to
		// judge who know its markers (docs/design/event-log.md).
		f.store.floors().forget(filter, floor)
		return m, err
	}
}

// nextSeen is like Next, but waits for a lagging leader if this process has already seen an event at or after from.
func (f Facts) nextSeen(ctx context.Context, filter string, from uint64) (events.Message, error) {
	m, err := f.Next(ctx, filter, from)
	if !errors.Is(err, events.ErrNotFound) || f.store.floors().of(filter) < from {
		return m, err
	}
	if _, err := f.newest(ctx, filter); noAnswer(err) {
		return events.Message{}, err
	}
	return f.Next(ctx, filter, from)
}

// noAnswer tells an error from the answer that there is nothing.
func noAnswer(err error) bool { return err != nil && !errors.Is(err, events.ErrNotFound) }

// behind says whether the leader refused the write because it does not have the event
// that the write is checked against yet. That is not a conflict.
func behind(ctx context.Context, s Stream, ws []events.Write, refusal error) bool {
	var conflict *events.ConflictError
	if len(ws) > 1 || !errors.As(refusal, &conflict) || conflict.Actual >= ws[0].Check.Last {
		return false
	}
	info, err := s.Info(ctx)
	return err != nil || info.Last < ws[0].Check.Last
}
