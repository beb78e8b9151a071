package memory

import (
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// introduction names a revision of the company, and a version of the row that says what a seat was told.
type introduction struct{ revision, row uint64 }

// newPlace returns the seat's place in the company, nil if that is unknown or the seat was told of it.
func (m *Memories) newPlace(s *seat) *knowledge.Job {
	if m.Place == nil {
		return nil
	}
	var now, checked introduction
	if m.Revision != nil {
		now.revision = m.Revision()
	}
	s.ask(func(k *knowledge.Seat) { now.row, checked = k.IntroducedAt(), s.upToDate })
	if now.revision != 0 && now == checked { // spares each turn a walk over its colleagues
		return nil
	}
	place, known := m.Place(s.handle)
	if !known {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, told := s.knows.Introduce(s.handle, place, events.Origin{}); !told {
		return &place
	}
	s.upToDate = introduction{now.revision, s.knows.IntroducedAt()}
	return nil
}

// introduced keeps that the seat was told its place, once a turn that began with it is done. Until then
// each turn begins with it.
func (s *seat) introduced(t turn.Turn, c events.TurnCompleted, place *knowledge.Job) {
	if place == nil || c.Outcome != events.OutcomeDone {
		return
	}
	_, err := s.submit(&change{decide: func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		c, known := k.Introduce(s.handle, *place, events.Origin{By: events.ByTurn, WorkKey: t.WorkKey, Trust: events.TrustOwn})
		return c, known, nil
	}})
	if err != nil {
		s.Log.Debug("introduction_not_kept", "err", err) // the seat is told again
	}
}
