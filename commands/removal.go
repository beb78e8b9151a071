package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/support/retry"
)

// RemoveNode records that a node id is refused from now on, and returns the position of that event. It appends nothing
// if the node was removed before, so it is safe to repeat.
func (s *Shell) RemoveNode(ctx context.Context, e events.NodeRemoved) (position uint64, _ error) {
	subject := s.subjects.Removal(e.Node)
	m := s.meta()
	m.Actor, m.Reason = e.By, e.Reason

	err := retry.OnConflict(maxTries, func() error {
		earlier, found, err := s.newest(ctx, events.StreamFleet, subject)
		if err != nil || found {
			position = earlier.Seq
			return err
		}

		w, err := s.write(m, e, &events.Check{Subject: subject})
		if err != nil {
			return err
		}
		stored, err := s.log.Append(ctx, events.StreamFleet, w)
		if err != nil {
			return err
		}
		position = stored.Seq

		return nil
	})

	return position, err
}
