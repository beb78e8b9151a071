package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// RecordEstate appends an event about the estate if the newest event of its subject is still at position last,
// which is 0 if there is none.
func (s *Shell) RecordEstate(ctx context.Context, e events.Event, last uint64) (position uint64, err error) {
	w, err := s.write(signed(ctx, s.meta()), e, nil)
	if err != nil {
		return 0, err
	}
	w.Check = &events.Check{Subject: w.Subject, Last: last}
	r, err := s.log.Append(ctx, events.Home(e), w)
	return r.Seq, err
}

// AppendEstate appends events to ESTATE or VECTORS without a condition. After an error, some of them may be stored.
func (s *Shell) AppendEstate(ctx context.Context, st events.Stream, all ...events.Event) error {
	const maxBatch = 256
	var batch []events.Write
	size := 0
	for i, e := range all {
		w, err := s.write(signed(ctx, s.meta()), e, nil)
		if err != nil {
			return err
		}
		batch, size = append(batch, w), size+len(w.Data)
		if len(batch) == maxBatch || size >= maxBatchBytes/2 || i == len(all)-1 {
			if _, err := s.log.AppendBatch(ctx, st, batch); err != nil {
				return err
			}
			batch, size = nil, 0
		}
	}
	return nil
}
