package commands

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// RecordUsage appends records to USAGE and returns the position of the last. They are idempotent, so the caller
// repeats them after any error.
func (s *Shell) RecordUsage(ctx context.Context, records ...events.Event) (position uint64, err error) {
	ws := make([]events.Write, len(records))
	for i, e := range records {
		if ws[i], err = s.write(s.meta(), e, nil); err != nil {
			return 0, err
		}
		// A session's total is the one that was stored last, so its charges must keep their order.
		charge, is := e.(events.UsageCharged)
		ws[i].Separable = is && charge.Session == ""
	}
	var r events.Receipt
	if len(ws) == 1 {
		r, err = s.log.Append(ctx, events.StreamUsage, ws[0])
	} else {
		r, err = s.log.AppendBatch(ctx, events.StreamUsage, ws)
	}
	return r.Seq, err
}
