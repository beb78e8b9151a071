package commands

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// RecordUsage appends records to USAGE and returns the position of the last. They are idempotent, so the caller
// repeats them after any error.
func (s *Shell) RecordUsage(ctx context.Context, records ...events.Event) (position uint64, err error) {
	records = groupCharges(records)
	ws := make([]events.Write, len(records))
	for i, e := range records {
		if ws[i], err = s.write(s.meta(), e, nil); err != nil {
			return 0, err
		}
		// A session's total is the one that was stored last, so its charges must keep their order.
		charges := events.ChargesOf(e)
		ws[i].Separable = len(charges) > 0 && !slices.ContainsFunc(charges, func(c events.UsageCharged) bool { return c.Session != "" })
	}
	var r events.Receipt
	if len(ws) == 1 {
		r, err = s.log.Append(ctx, events.StreamUsage, ws[0])
	} else {
		r, err = s.log.AppendBatch(ctx, events.StreamUsage, ws)
	}
	return r.Seq, err
}

// groupCharges makes one record of each seat's charges, in the place of its first. The order among seats changes, as it could
// if they ran on different nodes.
func groupCharges(records []events.Event) (grouped []events.Event) {
	places := map[string]int{}
	for _, e := range records {
		charge, is := e.(events.UsageCharged)
		i, seen := places[charge.Handle]
		switch {
		case !is:
			grouped = append(grouped, e)
		case !seen:
			places[charge.Handle] = len(grouped)
			grouped = append(grouped, e)
		default:
			group, is := grouped[i].(events.ChargesGrouped)
			if !is {
				group = events.ChargesGrouped{Handle: charge.Handle, Charges: events.ChargesOf(grouped[i])}
			}
			group.Charges = append(group.Charges, charge)
			grouped[i] = group
		}
	}
	return grouped
}
