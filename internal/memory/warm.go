package memory

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Limits of preparing a memory for a handoff.
const (
	// largeMemory is the number of rows from which their index is made too. A smaller one takes a first turn no time.
	largeMemory = 500
	// foldFor is half of the time that a handoff gives all parts. What is left then is folded after the takeover.
	foldFor = 30 * time.Second
)

// copied is a seat's memory as it was at a position.
type copied struct {
	knows knowledge.Seat
	rest  []events.Message // that knows does not have, such as jobs and vectors
	upTo  uint64
}

// Warm implements component.Part. It only reads: a write would fence the source, which still changes rows. It also folds and
// indexes the rows, so that the seat's downtime grows little with them.
func (m *Memories) Warm(ctx context.Context, handle string) error {
	began := time.Now()
	m.mu.Lock()
	erasures := m.erasures
	m.mu.Unlock()
	rows, upTo, err := m.Rows.Warm(ctx, handle)
	if err != nil {
		return err
	}
	c := &copied{upTo: upTo}
	if len(rows) >= largeMemory {
		c.knows.Prepare()
	}
	for _, row := range rows {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if _, kind := m.rowAt(handle, row.Subject); kind == events.KindVector || time.Since(began) > foldFor { // as in seat.hydrate
			c.rest = append(c.rest, row)
		} else {
			c.fold(m.Subjects, row)
		}
	}
	m.mu.Lock()
	if m.erasures == erasures {
		m.warm[handle] = c
	}
	m.mu.Unlock()
	context.AfterFunc(ctx, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.warm[handle] == c {
			delete(m.warm, handle)
		}
	})
	return nil
}

// fold takes in a row.
func (c *copied) fold(subjects events.Subjects, row events.Message) {
	r, _ := events.Decode(subjects, row) // an unreadable row is judged at the takeover
	switch r.Event.(type) {
	case events.MemoryEvent, events.MemoryTrimmed:
		c.knows.Apply(r)
	default:
		c.rest = append(c.rest, row)
	}
}

// read returns the rows that s lacks as of its takeover. If there is a prepared copy, s gets that first. Nothing else uses s yet.
func (m *Memories) read(ctx context.Context, s *seat) ([]events.Message, error) {
	handle, opened := s.handle, s.fence.Opened
	m.mu.Lock()
	warm := m.warm[handle]
	delete(m.warm, handle)
	m.mu.Unlock()
	if warm == nil {
		return m.Rows.Read(ctx, handle, opened)
	}
	since, err := m.Rows.Changes(ctx, handle, warm.upTo, opened)
	if errors.Is(err, broker.ErrTooMuch) {
		return m.Rows.Read(ctx, handle, opened)
	}
	if err != nil {
		return nil, err
	}
	// No event says that a row was dropped, so compare the copy with the list of stored rows.
	stored, err := m.Rows.Stored(ctx, handle, opened)
	if err != nil {
		return nil, err
	}
	dropped := func(subject string) bool {
		_, there := slices.BinarySearch(stored, subject)
		return !there
	}
	rows := slices.DeleteFunc(append(warm.rest, since...), func(row events.Message) bool { return dropped(row.Subject) })
	if slices.ContainsFunc(rows, s.cannotDecode) { // that version may have been replaced, and only the newest counts
		return m.Rows.Read(ctx, handle, opened)
	}
	s.knows = warm.knows
	for id := range s.knows.Positions() {
		if dropped(m.Subjects.MemoryRow(handle, id)) {
			s.knows.Drop(id)
		}
	}
	return rows, nil
}
