package badgerstore

import (
	"errors"

	"github.com/seat-tenure/tenure/projections"
)

// Table uses a store that follows no stream as a map of sealed rows, for a caller that keeps its own checkpoint.
// Once damage is found, every call but Clear fails with projections.ErrNotServed.
type Table struct{ store *Store }

// NewTable takes over a store whose Options.Streams is empty but not nil.
func NewTable(s *Store) Table { return Table{s} }

// Close closes the store.
func (t Table) Close() error { return t.store.Close() }

// Get reads one row.
func (t Table) Get(key string) (row []byte, found bool, err error) {
	err = t.store.read(func(rows projections.Snapshot) error {
		row, found, err = rows.Get(key)
		return err
	})
	return row, found, err
}

// Scan is projections.RowReader.Scan.
func (t Table) Scan(prefix, after string, limit int) (page []projections.KeyRow, err error) {
	err = t.store.read(func(rows projections.Snapshot) error {
		page, err = rows.Scan(prefix, after, limit)
		return err
	})
	return page, err
}

// Write stores rows in order; a nil row deletes its key. After a crash, only the first ones may be stored.
// It fails with ErrFull while the disk has no room.
func (t Table) Write(rows []projections.KeyRow) error {
	s := t.store
	s.writer.Lock()
	defer s.writer.Unlock()
	if err := errors.Join(s.room(), s.read(func(projections.Snapshot) error { return nil })); err != nil {
		return err
	}
	err := t.write(rows)
	if errors.Is(err, errDamaged) {
		s.breakDown(s.life, err)
		return notServed(err)
	}
	return err
}

func (t Table) write(rows []projections.KeyRow) error {
	b, err := newBatch(t.store.life, t.store, Checkpoint{}, nil)
	if err != nil {
		return err
	}
	defer b.discard()
	for _, r := range rows {
		if err := b.add(Checkpoint{}, func(projections.Rows) error { b.event.rows[r.Key] = edit{data: r.Row}; return nil }); err != nil {
			return err
		}
	}
	return b.commit()
}

// Clear removes all rows.
func (t Table) Clear() error {
	if first, err := t.Scan("", ownKeys+"\xff", 1); err == nil && len(first) == 0 {
		return nil
	}
	s := t.store
	s.change(func() {
		if s.broken == nil {
			s.broken = errors.New("its rows no longer match the log")
			s.rebuilds-- // only damage counts against the disk
		}
	})
	return s.rebuild()
}
