package steps

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// FirstAt returns the position that separates the records stored before t from the others. It bisects, so it takes the
// broker's stamps to rise with the positions.
func (r Reader) FirstAt(ctx context.Context, t time.Time) (uint64, error) {
	all := r.Subjects.Turns("", "", "", "")
	last, err := r.Stream.Last(ctx, all)
	if err != nil || last.At.Before(t) {
		return last.Seq + 1, ignoreNotFound(err)
	}

	low := uint64(1)
	for high := last.Seq; low < high; {
		middle := low + (high-low)/2
		switch m, err := r.Stream.Next(ctx, all, middle); {
		case errors.Is(err, events.ErrNotFound), err == nil && !m.At.Before(t):
			high = middle
		case err != nil:
			return 0, err
		default:
			low = m.Seq + 1
		}
	}

	return low, nil
}

// Begin returns a time before which no record is kept. It is zero if there is no record at all.
func (r Reader) Begin(ctx context.Context) (time.Time, error) {
	oldest, err := r.Stream.Next(ctx, r.Subjects.Turns("", "", "", ""), 1)
	if err == nil && r.expired(oldest) {
		return time.Now().Add(-r.Keep()), nil
	}
	return oldest.At, ignoreNotFound(err)
}

// PositionedStream is a Stream that can also be read by position.
type PositionedStream interface {
	Stream
	Get(ctx context.Context, seq uint64) (events.Message, error)
}

// Oldest returns the oldest record of a stream that begins at first. A backup's marker can outlast the records after it.
//
// It does not search from first: NATS would then visit every subject of the stream, and hold up its writers meanwhile.
func Oldest(ctx context.Context, stream PositionedStream, subjects events.Subjects, first uint64) (events.Message, error) {
	records := allRecords(subjects)

	m, err := stream.Get(ctx, first)
	if ignoreNotFound(err) != nil {
		return m, err
	}
	if strings.Count(m.Subject, ".") >= strings.Count(records, ".") { // a marker has fewer tokens
		return m, nil
	}

	return stream.Next(ctx, records, first+1)
}

// allRecords is the filter of the records of turns and of launches, without the markers.
func allRecords(subjects events.Subjects) string { return subjects.Turns("", "", "", ">") }
