package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// LastEmailRead reads a seat's position in its e-mail account from the leader. It is zero if there is none.
func (s *Shell) LastEmailRead(ctx context.Context, handle string) (events.EmailRead, error) {
	r, _, err := s.newest(ctx, events.StreamFleet, s.subjects.Email(handle))
	e, _ := r.Event.(events.EmailRead)
	return e, err
}

// RecordEmailRead appends a position. It fails with *aggregates.EndedError once the tenure is over.
func (s *Shell) RecordEmailRead(ctx context.Context, t Tenure, e events.EmailRead) error {
	e.Handle = t.Lease.ID
	return s.replaceOnTenure(ctx, t, e)
}
