package projections

import (
	"math"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// SchemaVersion numbers the form of keys and rows. A change of either raises
// formatVersion in package badgerstore. A store of another version is rebuilt, not migrated.
const SchemaVersion = 10

// A RowReader reads the rows of a store.
type RowReader interface {
	Get(key string) (row []byte, found bool, err error)
	// Scan returns at most limit rows whose key starts with prefix and comes
	// after the key after ("" for the first), ascending by bytes.
	Scan(prefix, after string, limit int) ([]KeyRow, error)
	// Unmarshal is json.Unmarshal, or a faster decoder. A row that it refuses is left to json.Unmarshal.
	Unmarshal(data []byte, row any) error
	// Recall returns the value that a row was put as, if the store has kept it. Callers must not change it in place.
	Recall(key string) (row any, ok bool)
}

// Rows is the inside of one transaction of a store: it reads what it wrote. It may commit many events at once.
type Rows interface {
	RowReader
	Put(key string, row []byte) error
	Delete(key string) error
	// Remember offers the value of a row that was just put, so that a fold that comes back to the row need not decode
	// it. The store may keep it until something else writes the row.
	Remember(key string, row any)
	// Defer is Put and Remember for a row of at most MaxDeferred bytes that most events write. The store encodes it
	// with Encode when it needs the bytes.
	Defer(key string, row any) error
	// Absent notes that no row under key was ever committed, so that no search for one is needed.
	Absent(key string)
	// Committed returns the position of the stream's newest event whose rows are committed, or any later one.
	Committed() uint64
}

// A Snapshot has the rows of a store as they were at one moment.
type Snapshot interface {
	RowReader
	// ScanBack returns at most limit rows whose key starts with prefix and comes
	// before the key before ("" for the last), descending by bytes.
	ScanBack(prefix, before string, limit int) ([]KeyRow, error)
	// ChangedSince names what was written since the mark of an earlier reader, and
	// gives the mark of this one. It may name more than that. known is false where it
	// cannot tell: then all are to be read.
	ChangedSince(mark uint64) (changed Changed, now uint64, known bool)
}

// KeyRow is one row under its key.
type KeyRow struct {
	Key string
	Row []byte
}

// pageSize is how many rows a walk over a prefix reads at a time.
const pageSize = 256

// Every key starts with the letter of the stream its row comes from, so that a
// store can refuse the rows of one stream and serve the others.
const (
	keyFleetHead  = "f/head"
	keyCompany    = "f/company"
	keyRevisions  = "f/revision/" // newest first, by the revision's number
	keyCounts     = "f/counts"
	keySeats      = "f/seat/"
	keyNodes      = "f/node/"
	keyDuties     = "f/duty/"
	keyHeld       = "f/held/"        // node/handle: live tenures by node
	keyUnstarted  = "f/unstarted/"   // handle: see Seat.StartError
	keyLoad       = "f/load/"        // node: how many those are
	keyMailboxes  = "f/mailbox/"     //
	keySkips      = "f/skips/"       // handle
	keyTenures    = "f/tenure/"      // newest first, by the claim's position
	keySeatTenure = "f/tenure-seat/" // handle/newest first
	keyNodeTenure = "f/tenure-node/" // node/newest first
	keyNewTimes   = "f/times"        // the newest page of times.go
	keyTimes      = "f/time/"        // its full pages, latest first
	keyEvents     = "f/event/"       // see events.go
	keySagas      = "f/saga/"        // newest first, by the request's position
	keySagaOpen   = "f/saga-open/"   // newest first
	keySagaSeat   = "f/saga-seat/"   // handle/newest first
	keyDecided    = "f/parked/"      // handle/key of the parked mail
	keyWorkHead   = "w/head"
	keyDone       = "w/done/" // handle/digest of the event id
	keyDoneBySeq  = "w/seq/"  // position
	keyDeadHead   = "d/head"
	keyParked     = "d/mail/"  // handle/newest first
	keyParkedSeq  = "d/seq/"   // position
	keyParkedID   = "d/id/"    // handle/digest of the mail's id/position
	keyParkedSeat = "d/count/" // handle
)

// StreamOf says which stream the row under key comes from, "" for none of ours.
func StreamOf(key string) events.Stream {
	switch {
	case strings.HasPrefix(key, "f/"):
		return events.StreamFleet
	case strings.HasPrefix(key, "w/"):
		return events.StreamWork
	case strings.HasPrefix(key, "d/"):
		return events.StreamDead
	}
	return ""
}

// ascending renders n so that keys sort as the numbers do.
func ascending(n uint64) string {
	const zeros = "00000000000000000000"
	digits := strconv.FormatUint(n, 10)
	return zeros[len(digits):] + digits
}

// descending renders n so that the largest comes first.
func descending(n uint64) string { return ascending(math.MaxUint64 - n) }

// walk calls fn for each row under prefix after the key after, until it says stop.
func walk(rows RowReader, prefix, after string, fn func(KeyRow) (more bool, err error)) error {
	return walkBy(pageSize, rows, prefix, after, fn)
}

// walkBy is walk that reads so many rows at first.
func walkBy(size int, rows RowReader, prefix, after string, fn func(KeyRow) (more bool, err error)) error {
	for ; ; size = pageSize {
		page, err := rows.Scan(prefix, after, size)
		if err != nil {
			return err
		}
		for _, kr := range page {
			if more, err := fn(kr); err != nil || !more {
				return err
			}
		}
		if len(page) < size {
			return nil
		}
		after = page[len(page)-1].Key
	}
}
