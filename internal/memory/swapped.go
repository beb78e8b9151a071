package memory

import (
	"fmt"

	"github.com/seat-tenure/tenure/projections/knowledge"
)

// checkStream raises an alarm if the stream lacks a takeover by a tenure that has run turns since. Then the
// stream was recreated, or restored alone, and lacks what the seat learned later. The seat works with what is left.
func (s *seat) checkStream() {
	epoch, before := s.fence.Tenure.Epoch, s.fence.Before
	if before+1 == epoch || before == 0 && !s.fence.First {
		return
	}
	if served := s.Served(s.handle, epoch); served > before {
		s.swapped(served, before)
	}
}

func (s *seat) swapped(served, remembers uint64) {
	s.Log.Error("memory_stream_swapped", "served", served, "remembers", remembers,
		"do", "if you have the right stream MEMORIES, stop all nodes and put it back; else tell the seat what it has to know")
}

// refused finds out why the log did not take a change. If the log lacks this tenure's takeover, it will never take
// one, so refused gives the seat back, and its next tenure begins anew.
func (s *seat) refused(why error) error {
	epoch, err := s.Shell.MemoryEpoch(s.life, s.fence.Tenure)
	switch {
	case silent(err):
		return err
	case err != nil:
		return fmt.Errorf("%w: another tenure has taken its memory over", errDown)
	case epoch == s.fence.Tenure.Epoch && silent(why):
		return why
	}
	s.GiveBack(s.handle)
	return fmt.Errorf("%w: the log has lost its memory, or some of it, and the seat begins anew", errDown)
}

// setBack gives the seat back because the log stored a change at a position that the seat had read before. The log was
// restored since, and the seat knows rows that the log lacks. It would take the change for an older version of its row.
func (s *seat) setBack(c knowledge.Change) error {
	s.swapped(s.fence.Tenure.Epoch, s.fence.Tenure.Epoch)
	s.GiveBack(s.handle)
	if !c.Fenced {
		return nil // a turn or a new note is in the log, whatever the seat knows
	}
	return fmt.Errorf("%w: the log has lost some of the seat's memory, so the seat starts again from what is left; repeat the change after that", errDown)
}
