package memory

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
)

// dispensable lists the kinds of which a damaged row is left out. Any other row may record an
// outside effect, which a seat without it would repeat.
var dispensable = []events.MemoryKind{
	events.KindNote, events.KindEpisode, events.KindPerson, events.KindSkill, events.KindOnboarding, events.KindUse, events.KindVector,
}

// rowAt returns the id and kind of the row on a subject, even if this build does not know its form.
func (d Deps) rowAt(handle, subject string) (events.RowID, events.MemoryKind) {
	rest := strings.TrimPrefix(subject, strings.TrimSuffix(d.Subjects.Memory(handle), ">"))
	kind, key, found := strings.Cut(rest, ".")
	if !found {
		kind, key = "row", rest
	}
	return events.RowID(kind + "-" + key), events.MemoryKind(kind)
}

// hydrate folds the rows that a seat starts with, except for the vectors, which it returns: they
// are slow to decode, and turns can begin without them. An error refuses the seat (M2).
func (s *seat) hydrate(rows []events.Message) (vectors []events.Message, refused error) {
	vectorsAt := s.vectorsAt()
	for _, msg := range rows {
		var err error
		if strings.HasPrefix(msg.Subject, vectorsAt) {
			vectors = append(vectors, msg)
			msg.Data = nil // the header tells whether a newer build wrote it
			_, err = events.Decode(s.Subjects, msg)
		} else {
			_, err = s.take(msg)
		}
		if err != nil && refused == nil {
			refused = s.refusalFor(msg.Subject, err)
		}
	}
	return vectors, refused
}

// cannotDecode reports whether a row is unreadable for this build. Of a vector it reads only the header, as hydrate does.
func (s *seat) cannotDecode(row events.Message) bool {
	vector := strings.HasPrefix(row.Subject, s.vectorsAt())
	if vector {
		row.Data = nil
	}
	_, err := events.Decode(s.Subjects, row)
	return errors.As(err, new(*events.UnknownError)) || err != nil && !vector
}

// refusalFor returns why the seat cannot start without a row that failed to decode, or nil if it can.
func (s *seat) refusalFor(subject string, err error) error {
	id, kind := s.rowAt(s.handle, subject)
	drop := fmt.Sprintf("drop it with `tenure memory forget %s %s`", s.handle, id)
	switch {
	case errors.As(err, new(*events.UnknownError)):
		return fmt.Errorf("a newer build wrote a row: update this node, or %s", drop)
	case slices.Contains(dispensable, kind):
		return nil
	}
	return fmt.Errorf("a damaged row may record work that must not be repeated: check, then %s", drop)
}

// DropUnreadable erases a row whose newest version this build cannot decode, and returns that
// version's position. It needs no holder, because such a row may be why the seat has none. If the
// row is readable or absent, it changes nothing and returns 0.
func (m *Memories) DropUnreadable(ctx context.Context, handle string, id events.RowID) (position uint64, err error) {
	subjects, err := m.Rows.Versions(ctx, handle)
	if err != nil {
		return 0, err
	}
	for subject := range subjects {
		if row, _ := m.rowAt(handle, subject); row == id && subject != m.Subjects.MemoryTenure(handle) {
			return m.dropSubject(ctx, handle, subject)
		}
	}
	return 0, nil
}

func (m *Memories) dropSubject(ctx context.Context, handle, subject string) (position uint64, err error) {
	versions, err := m.Rows.History(ctx, subject)
	if err != nil || len(versions) == 0 {
		return 0, err
	}
	newest := versions[len(versions)-1]
	if _, err := events.Decode(m.Subjects, newest); err == nil {
		return 0, nil
	}
	if commands.DryRuns(ctx) {
		return 0, commands.ErrDryRun
	}
	_, kind := m.rowAt(handle, subject)
	for _, msg := range versions { // the newest goes last, so an interrupted drop can be repeated
		r, err := events.Decode(m.Subjects, msg)
		if _, tombstone := r.Event.(events.RowForgotten); tombstone || err == nil && !slices.Contains(dispensable, kind) {
			continue // it still says that a fact is banned, or that a call was begun
		}
		if err := m.Rows.EraseVersion(ctx, msg.Seq); err != nil {
			return 0, err
		}
	}
	return newest.Seq, nil
}

// forgetUnreadable is DropUnreadable on the seat's holder, whose copy must follow.
func (m *Memories) forgetUnreadable(ctx context.Context, s *seat, id events.RowID) (position uint64, err error) {
	if position, err = m.DropUnreadable(ctx, s.handle, id); position == 0 || !s.unreadable(id) {
		return position, err
	}
	s.mu.Lock()
	delete(s.unread, s.Subjects.MemoryRow(s.handle, id))
	s.mu.Unlock()
	return position, s.reread(ctx, id)
}
