package commands

import (
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// replaceOnTenure is onTenure for an event that replaces the one before it on its subject. A check of the tenure alone would
// let a write that arrives late replace a newer one of the same tenure. But a message can carry only one check. So the event
// is stored twice, with one id, in an atomic batch: one copy checks its own subject, and the other the tenure.
func (s *Shell) replaceOnTenure(ctx context.Context, t Tenure, e events.Event) error {
	return tries(t.Lease, func() error {
		err := s.tryReplace(ctx, t, e)
		if !errors.Is(err, events.ErrConflict) {
			return err
		}

		tenure, unread := s.log.Last(ctx, events.StreamFleet, s.subjects.Tenure(t.Lease))
		switch {
		case unread != nil && !errors.Is(unread, events.ErrNotFound):
			return fmt.Errorf("read %s: %w", t.Lease, unread)
		case tenure.Seq != t.Claimed:
			return &aggregates.EndedError{Lease: t.Lease, Epoch: t.Epoch}
		}

		return err
	})
}

func (s *Shell) tryReplace(ctx context.Context, t Tenure, e events.Event) error {
	onTenure, err := s.write(s.of(t), e, s.subjects.TenureCheck(t.Lease, t.Claimed))
	if err != nil {
		return err
	}
	last, err := s.log.Last(ctx, events.StreamFleet, onTenure.Subject)
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return fmt.Errorf("read the last report of %s: %w", t.Lease, err)
	}

	inOrder := onTenure
	inOrder.Check = &events.Check{Subject: onTenure.Subject, Last: last.Seq}
	if _, err := s.log.AppendBatch(ctx, events.StreamFleet, []events.Write{inOrder, onTenure}); err != nil {
		return fmt.Errorf("report of %s: %w", t.Lease, err)
	}

	return nil
}
