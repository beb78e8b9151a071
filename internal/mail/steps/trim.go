package steps

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Extent says what TURNS holds.
type Extent struct {
	First, Last, Bytes uint64
	Now                time.Time // by the broker's clock
}

// Trimmer purges the records that are too old, and the oldest while there are too many. The stream has no limits of its
// own: a broker reserves room for max_bytes, and nodes verify a stream's settings and never change them.
type Trimmer struct {
	Stream   PositionedStream
	Subjects events.Subjects
	Extent   func(context.Context) (Extent, error)
	// Limits returns the retention; ok is false while it is not known.
	Limits func() (keep time.Duration, size int64, ok bool)
	Log    *slog.Logger

	wrote atomic.Int64 // bytes, by this node since it last trimmed
	due   chan struct{}
}

// NewTrimmer completes t.
func NewTrimmer(t *Trimmer) *Trimmer {
	t.due = make(chan struct{}, 1)
	return t
}

const (
	trimFor   = time.Minute
	maxPurges = 32
	// backupFor is for how long a backup may wait for its marker.
	backupFor = 24 * time.Hour
)

// Wrote counts bytes that this node has stored. A busy node trims long before the next tick of the duty.
func (t *Trimmer) Wrote(bytes int) {
	if _, size, ok := t.Limits(); ok && t.wrote.Add(int64(bytes)) > size/20 {
		poke(t.due)
	}
}

// Run trims whenever this node has written a twentieth of the limit.
func (t *Trimmer) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-t.due:
		}
		if err := t.Trim(ctx); err != nil && ctx.Err() == nil {
			t.Log.Warn("turn_record_not_trimmed", "err", err, "do", "nothing: the node tries again")
		}
	}
}

// Trim purges once. Several nodes may do so at the same time.
func (t *Trimmer) Trim(ctx context.Context) error {
	keep, size, ok := t.Limits()
	if !ok {
		return nil
	}
	t.wrote.Store(0)
	ctx, cancel := context.WithTimeout(ctx, trimFor)
	defer cancel()
	for range maxPurges {
		x, err := t.Extent(ctx)
		if err != nil {
			return err
		}
		oldest, err := Oldest(ctx, t.Stream, t.Subjects, x.First)
		if err != nil {
			return ignoreNotFound(err)
		}
		below := oldest.Seq
		if x.Bytes > uint64(size) { //nolint:gosec // it is positive
			// Down to nine tenths if messages were alike. They are not, so take at most a quarter and look again.
			share := min(0.25, 1-0.9*float64(size)/float64(x.Bytes))
			below += 1 + uint64(share*float64(x.Last-oldest.Seq))
		} else if x.Now.Sub(oldest.At) < keep {
			return nil
		} else if below, err = t.firstSince(ctx, oldest.Seq, x.Last+1, x.Now.Add(-keep)); err != nil {
			return err
		}
		if err := t.purge(ctx, below, x.Now); err != nil {
			return err
		}
	}
	return nil
}

// firstSince finds, by bisection, the position from which on messages are newer than a time. That at low is not.
func (t *Trimmer) firstSince(ctx context.Context, low, high uint64, since time.Time) (uint64, error) {
	for low+1 < high {
		middle := low + (high-low)/2
		switch m, err := t.Stream.Next(ctx, t.everything(), middle); {
		case errors.Is(err, events.ErrNotFound), err == nil && m.At.After(since):
			high = middle
		case err != nil:
			return 0, err
		default:
			low = middle
		}
	}
	return high, nil
}

func (t *Trimmer) everything() string { return t.Subjects.Prefix() + ".turns.>" }

// purge spares the markers while a backup may be waiting for one.
func (t *Trimmer) purge(ctx context.Context, below uint64, now time.Time) error {
	filter := t.everything()
	marker, err := t.Stream.Last(ctx, t.Subjects.Marker(events.StreamTurns, "*"))
	if err := ignoreNotFound(err); err != nil {
		return err
	}
	if err == nil && marker.Seq < below && now.Sub(marker.At) < backupFor {
		filter = allRecords(t.Subjects)
	}
	return t.Stream.Purge(ctx, filter, below)
}
