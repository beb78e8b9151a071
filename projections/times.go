package projections

import (
	"math"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// The index of times answers: which is the last event stamped at or before T?
// The stamps are stored in pages, as a row for each would make half of all rows: the
// newest page under a key of its own, and full ones under the time that they begin with.
//
// The broker's clock can go back, so an event drops all stamps at or after its own:
// asked for their time, the answer would be this event too. What is left ascends by
// time and by position alike.

// timeStamp is one event's.
type timeStamp struct {
	At       uint64 `json:"at"` // see timeOf
	Position uint64 `json:"position"`
}

// pageStamps is how many a full page has. Each event writes the newest page again.
const pageStamps = 16

func stampTime(rows Rows, r events.Recorded) error {
	at := timeOf(r.At)
	page, _, err := get[[]timeStamp](rows, keyNewTimes)
	if err != nil {
		return err
	}
	left := stampsBefore(page, at)
	for len(page) > 0 && page[0].At > at { // not for the same time, which all events of an atomic batch have
		// The page before begins earlier. From the first key on, a store would pass over
		// all that were dropped already.
		full, err := rows.Scan(keyTimes, keyTimes+descending(page[0].At), 1)
		if err != nil {
			return err
		}
		if len(full) == 0 {
			break // no event is stamped before this one
		}
		if page, err = decode[[]timeStamp](rows, full[0]); err != nil {
			return err
		}
		if err := rows.Delete(full[0].Key); err != nil {
			return err
		}
		left = stampsBefore(page, at)
	}
	if len(left) == pageStamps {
		if err := put(rows, keyTimes+descending(left[0].At), left); err != nil {
			return err
		}
		left = nil
	}

	return rows.Defer(keyNewTimes, slices.Concat(left, []timeStamp{{At: at, Position: r.Seq}}))
}

// stampsBefore is the part of a page that is stamped before that time.
func stampsBefore(page []timeStamp, at uint64) []timeStamp {
	for len(page) > 0 && page[len(page)-1].At >= at {
		page = page[:len(page)-1]
	}
	return page
}

// farFuture is the last second whose nanoseconds an int64 can count.
var farFuture = time.Unix(math.MaxInt64/int64(time.Second), 0)

// timeOf renders a time as a key has it: nanoseconds since 1970, none below.
func timeOf(t time.Time) uint64 {
	switch {
	case t.Before(time.Unix(0, 0)):
		return 0
	case t.After(farFuture):
		return uint64(farFuture.UnixNano())
	default:
		return uint64(t.UnixNano())
	}
}

// positionAt is the position of the last event stamped at or before t, 0 when
// every event is stamped later.
func positionAt(rows RowReader, t time.Time) (uint64, error) {
	after := timeOf(t) + 1
	page, _, err := get[[]timeStamp](rows, keyNewTimes)
	if err != nil {
		return 0, err
	}
	if page = stampsBefore(page, after); len(page) == 0 {
		full, err := rows.Scan(keyTimes, keyTimes+descending(after), 1)
		if err != nil || len(full) == 0 {
			return 0, err
		}
		if page, err = decode[[]timeStamp](rows, full[0]); err != nil {
			return 0, err
		}
		page = stampsBefore(page, after) // the first is, by its key
	}
	return page[len(page)-1].Position, nil
}
