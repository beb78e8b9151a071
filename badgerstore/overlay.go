package badgerstore

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/dgraph-io/badger/v4"

	"github.com/seat-tenure/tenure/projections"
)

// readable is what an overlay lies over: another one, or what is stored.
type readable interface {
	Get(key string) ([]byte, bool, error)
	Scan(prefix, after string, limit int) ([]projections.KeyRow, error)
	Recall(key string) (any, bool)
	Absent(key string)
	Committed() uint64
}

// stored is the rows of a transaction. It keeps the seals of those that were read:
// who reads a row mostly writes it then, and the tally wants the seal of what was
// there before.
type stored struct {
	txn      *badger.Txn
	seals    map[string]sealed
	memory   *memory // nil: each row is read and compared with its seal
	position uint64  // of the newest event that has rows here
}

// sealed is what was found under a key.
type sealed struct {
	sum   uint64
	found bool
}

func (s *stored) Get(key string) ([]byte, bool, error) {
	if was, known := s.seals[key]; known && !was.found {
		return nil, false, nil
	}

	row, sum, found, err := getRow(s.txn, key)
	if err == nil {
		s.seals[key] = sealed{sum, found}
	}
	return row, found, err
}

// seal is that of the row as it is stored.
func (s *stored) seal(key string) (sealed, error) {
	if row, ok := s.memory.get(key); ok {
		return sealed{row.sum, true}, nil
	}
	if was, read := s.seals[key]; read {
		return was, nil
	}
	_, sum, found, err := getRow(s.txn, key)
	return sealed{sum, found}, err
}

func (s *stored) Scan(prefix, after string, limit int) ([]projections.KeyRow, error) {
	return scanRows(s.txn, prefix, after, limit)
}

// Recall is the row as it was put, if a rebuild has kept it.
func (s *stored) Recall(key string) (any, bool) {
	row, ok := s.memory.get(key)
	return row.value, ok
}

// Absent spares Get and the tally a look at what was there before.
func (s *stored) Absent(key string) { s.seals[key] = sealed{} }

func (s *stored) Committed() uint64 { return s.position }

// edit is the new state of a row. The zero value deletes it.
type edit struct {
	data []byte // nil if the row is deferred
	// value is what the row was put as, where that is known: a fold that comes
	// back to a row of its batch decodes nothing.
	value any
}

func (e edit) deferred() bool { return e.data == nil && e.value != nil }

// bytes returns the row as it is stored, nil for a deletion.
func (e edit) bytes(key string) ([]byte, error) {
	if e.deferred() {
		return projections.Encode(key, e.value)
	}
	return e.data, nil
}

// cost is the most that the row takes of a transaction.
func (e edit) cost(key string) int {
	size := len(e.data)
	if e.deferred() {
		size = projections.MaxDeferred
	}
	return len(key) + size + sealSize + rowOverhead
}

// overlay holds changed rows over others: those of one event, so that an event
// that fails leaves nothing, and those of many, so that a row that every event
// changes is written once.
type overlay struct {
	decoder
	under readable
	rows  map[string]edit
}

func newOverlay(under readable) overlay { return overlay{under: under, rows: map[string]edit{}} }

// maxReused is how many rows a map may have had to be used again. A map never shrinks, so after a company of
// 10,000 seats each further event would walk all that room.
const maxReused = 64

// reset drops all changes.
func (o *overlay) reset() {
	if len(o.rows) > maxReused {
		o.rows = map[string]edit{}
	}
	clear(o.rows)
}

// Committed returns the position of the stream's newest event that is stored.
func (o *overlay) Committed() uint64 { return o.under.Committed() }

// Remember implements projections.Rows.
func (o *overlay) Remember(key string, row any) { o.rows[key] = edit{o.rows[key].data, row} }

// Recall implements projections.Rows.
func (o *overlay) Recall(key string) (any, bool) {
	if e, ok := o.rows[key]; ok {
		return e.value, e.value != nil
	}
	return o.under.Recall(key)
}

// Absent implements projections.Rows.
func (o *overlay) Absent(key string) { o.under.Absent(key) }

// Defer implements projections.Rows.
func (o *overlay) Defer(key string, row any) error {
	o.rows[key] = edit{value: row}
	return nil
}

func (o *overlay) Get(key string) ([]byte, bool, error) {
	if e, ok := o.rows[key]; ok {
		row, err := e.bytes(key)
		return row, row != nil, err
	}
	return o.under.Get(key)
}

func (o *overlay) Put(key string, row []byte) error {
	if projections.StreamOf(key) == "" {
		return fmt.Errorf("row %q belongs to no stream", key)
	}
	o.rows[key] = edit{data: append(make([]byte, 0, len(row)), row...)}
	return nil
}

func (o *overlay) Delete(key string) error {
	o.rows[key] = edit{}
	return nil
}

// Scan merges the overlay into what lies underneath.
func (o *overlay) Scan(prefix, after string, limit int) ([]projections.KeyRow, error) {
	var over []string
	for key := range o.rows {
		if strings.HasPrefix(key, prefix) && key > after {
			over = append(over, key)
		}
	}
	// Deleted rows may fill the page underneath: read as many more.
	under, err := o.under.Scan(prefix, after, limit+len(over))
	if err != nil {
		return nil, err
	}
	merged := map[string][]byte{}
	for _, kr := range under {
		merged[kr.Key] = kr.Row
	}
	for _, key := range over {
		if merged[key], err = o.rows[key].bytes(key); err != nil {
			return nil, err
		}
	}
	var page []projections.KeyRow
	for _, key := range slices.Sorted(maps.Keys(merged)) {
		if len(page) >= limit {
			break
		}
		if merged[key] != nil {
			page = append(page, projections.KeyRow{Key: key, Row: merged[key]})
		}
	}
	return page, nil
}
