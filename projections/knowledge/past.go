package knowledge

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// BeforeHistoryError says that rows which the seat knew at that moment are gone, so that a list of
// them would be partial.
type BeforeHistoryError struct {
	Kind  events.MemoryKind `json:"kind"`
	Since uint64            `json:"since,omitempty"` // the first position from which on the kind is complete, 0 if that is not known
}

func (e *BeforeHistoryError) Error() string {
	if e.Since == 0 {
		return fmt.Sprintf("the log no longer has the version of a row (%s) from that moment", e.Kind)
	}
	return fmt.Sprintf("the rows of kind %s are complete only since position %d", e.Kind, e.Since)
}

// When is a moment in the past: a position, or a time.
type When struct {
	Position uint64    `json:"position,omitempty"`
	Time     time.Time `json:"time,omitzero"`
}

func (m When) includes(seq uint64, at time.Time) bool {
	if m.Position > 0 {
		return seq <= m.Position
	}
	return !at.After(m.Time)
}

// before says whether m lies before one that has both.
func (m When) before(o When) bool {
	if m.Position > 0 {
		return m.Position < o.Position
	}
	return m.Time.Before(o.Time)
}

// AsOf returns what the seat knew at that moment, the newest row first. earlier reads an older
// version of a row from the log; it returns events.ErrNotFound when that is gone. A row that was
// forgotten since is there without its text. Errors: *BeforeHistoryError, never a partial list.
func (s *Seat) AsOf(m When, earlier func(seq uint64) (events.Recorded, error), kinds ...events.MemoryKind) ([]Row, error) {
	wanted := func(k events.MemoryKind) bool { return len(kinds) == 0 || slices.Contains(kinds, k) }
	for kind, since := range s.since {
		if wanted(kind) && m.before(since) {
			return nil, &BeforeHistoryError{kind, since.Position}
		}
	}
	var rows []Row
	add := func(r Row) error {
		then, known, err := r.asOf(m, earlier)
		if known && err == nil {
			rows = append(rows, then)
		}
		return err
	}
	for _, r := range s.rows {
		if wanted(r.Kind()) {
			if err := add(r); err != nil {
				return nil, err
			}
		}
	}
	for _, r := range s.Merged() {
		if !wanted(r.Kind()) {
			continue
		}
		_, merged, err := r.Into.asOf(m, earlier)
		if err == nil && !merged {
			err = add(r.Row)
		}
		if err != nil {
			return nil, err
		}
	}
	newestFirst(rows)
	return rows, nil
}

// asOf walks back along the row's versions.
func (r Row) asOf(m When, earlier func(seq uint64) (events.Recorded, error)) (then Row, known bool, err error) {
	for !m.includes(r.Seq, r.At) {
		prev := r.Event.Row().Prev
		if gone, is := r.Event.(events.RowForgotten); is && len(r.members()) > 0 {
			if m.includes(prev, gone.First) && !gone.First.IsZero() {
				return Row{ID: r.ID, Seq: prev, At: gone.First, Event: gone}, true, nil // erased
			}
			return r, false, &BeforeHistoryError{Kind: r.Kind()} // its turns are erased with it
		}
		if prev == 0 {
			return r, false, nil // it came later
		}
		before, err := earlier(prev)
		if errors.Is(err, events.ErrNotFound) {
			if note, is := r.Event.(events.NoteKept); is && note.First > 0 { // the lost versions said the same
				note.Prev = 0
				return Row{ID: r.ID, Seq: note.First, At: note.FirstAt, Event: note}, m.includes(note.First, note.FirstAt), nil
			}
			if gone, is := r.Event.(events.RowForgotten); is && m.includes(prev, gone.First) {
				return Row{ID: r.ID, Seq: prev, At: gone.First, Event: gone}, true, nil // erased
			} else if is && !gone.First.IsZero() {
				return r, false, nil // it came later
			}
			return r, false, &BeforeHistoryError{Kind: r.Kind()}
		}
		if err != nil {
			return r, false, err
		}
		r = Row{ID: r.ID, Seq: before.Seq, At: before.Meta.Time, Epoch: before.Meta.Epoch, Event: before.Event.(events.MemoryEvent)}
	}
	return r, !r.Forgotten(), nil
}
