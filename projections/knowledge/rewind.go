package knowledge

import (
	"errors"

	"github.com/seat-tenure/tenure/events"
)

// Episode returns what the seat keeps of one turn, even if a summary stands for it by now.
func (s *Seat) Episode(workKey string) (e events.EpisodeRecorded, kept bool) {
	e, kept = s.newest(events.NewRowID(events.KindEpisode, workKey)).Event.(events.EpisodeRecorded)
	return e, kept
}

// Excerpt returns all rows on which the turns of a scope depend, for Rewind. It leaves out what was forgotten, and costs by
// the size of the scope.
func (s *Seat) Excerpt(scope Scope) (rows []Row) {
	add := func(r Row) {
		if r.Event != nil && !r.Forgotten() {
			rows = append(rows, r)
		}
	}
	for id, r := range s.In(scope).rows {
		if Tells(id) {
			add(r)
			for _, member := range s.beneath(r) {
				add(s.merged[member])
			}
		}
	}
	add(s.rows[onboarding])
	for _, id := range packs {
		add(s.rows[id])
	}
	return rows
}

// Rewind returns a memory that has these rows as they were at a moment. earlier is as for AsOf. Unlike AsOf, it leaves out
// a row whose version of that moment is gone; then complete is false.
func Rewind(rows []Row, m When, earlier func(seq uint64) (events.Recorded, error)) (then *Seat, complete bool, _ error) {
	then, complete = &Seat{}, true
	for _, r := range rows {
		known := true
		var err error
		if r.Kind() != events.KindVector { // a vector counts only for the version of a row that it was made from
			r, known, err = r.asOf(m, sinceForgotten(earlier))
		}
		switch {
		case errors.As(err, new(*BeforeHistoryError)), err == nil && known && r.Forgotten():
			complete = false
		case err != nil:
			return nil, false, err
		case known:
			then.put(r)
			then.upTo = max(then.upTo, r.Seq)
		}
	}
	return then, complete, nil
}

// sinceForgotten returns earlier for the versions of one row, which ends at its newest tombstone. The row may have been
// learned anew, and the log has the versions before the tombstone until they are erased.
func sinceForgotten(earlier func(seq uint64) (events.Recorded, error)) func(seq uint64) (events.Recorded, error) {
	forgotten := false
	return func(seq uint64) (events.Recorded, error) {
		if forgotten {
			return events.Recorded{}, events.ErrNotFound
		}
		r, err := earlier(seq)
		_, forgotten = r.Event.(events.RowForgotten)
		return r, err
	}
}
