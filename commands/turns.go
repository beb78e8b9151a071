package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// TurnWrite encodes a record for AppendTurns. The two are apart so that the caller can shorten what is too large.
func (s *Shell) TurnWrite(e events.Event) (events.Write, error) {
	w, err := s.write(s.meta(), e, nil)
	w.Separable = true
	return w, err
}

// AppendTurns appends records to TURNS. Readers tolerate copies, so the caller may repeat it after any error.
func (s *Shell) AppendTurns(ctx context.Context, ws []events.Write) (err error) {
	if len(ws) == 1 {
		_, err = s.log.Append(ctx, events.StreamTurns, ws[0])
	} else {
		_, err = s.log.AppendBatch(ctx, events.StreamTurns, ws)
	}
	return err
}
