package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// Cancellation returns the event that has cancelled a chain. It asks the log's leader, and returns the zero value if there is none.
func (s *Shell) Cancellation(ctx context.Context, chain string) (events.Recorded, error) {
	r, _, err := s.newest(ctx, events.StreamFleet, s.subjects.Cancel(events.ChainToken(chain)))
	return r, err
}

// CancelChain cancels a chain, and returns the event that has. It appends nothing if there is one already, so it is safe to repeat.
func (s *Shell) CancelChain(ctx context.Context, chain, reason, by string) (r events.Recorded, _ error) {
	e := events.ChainCancelled{Chain: events.ChainToken(chain), By: by, Reason: reason}
	err := events.RetryOnConflict(maxTries, func() (err error) {
		r, err = s.Cancellation(ctx, chain)
		if err != nil || r.Event != nil {
			return err
		}

		m := s.meta()
		m.Actor = by
		m.Reason = reason
		w, err := s.write(m, e, &events.Check{Subject: s.subjects.Cancel(e.Chain)})
		if err != nil {
			return err
		}
		stored, err := s.log.Append(ctx, events.StreamFleet, w)
		if err != nil {
			return err
		}
		r = events.Recorded{Stream: events.StreamFleet, Seq: stored.Seq, Meta: m, Event: e}

		return nil
	})

	return r, err
}
