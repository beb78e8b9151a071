package memory

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/memory/learning"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// dropsAtOnce is how many rows are being dropped at a time. Each takes the broker as long as a write, and a busy seat
// has many writes under way, so dropping one by one would fall ever further behind. Many more would delay the node's other
// requests.
const dropsAtOnce = 8

// drop removes the rows of a plan that was made from planned. The summaries among them go last and in the plan's order:
// a member that outlived its summary would count twice.
func (s *seat) drop(ctx context.Context, planned *knowledge.Seat, plan learning.Upkeep) error {
	isSummary := map[events.RowID]bool{}
	for _, m := range planned.Merged() {
		isSummary[m.Into.ID] = true
	}
	var summaries []events.RowID
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(dropsAtOnce)
	for _, id := range slices.Backward(plan.Drop) { // notes first, which turns still read
		if isSummary[id] {
			summaries = append(summaries, id)
		} else if groupCtx.Err() == nil {
			group.Go(func() error { return s.dropRow(groupCtx, id, plan.Below) })
		}
	}
	if err := cmp.Or(group.Wait(), ctx.Err()); err != nil {
		return err
	}
	for _, id := range slices.Backward(summaries) {
		if err := s.dropRow(ctx, id, plan.Below); err != nil {
			return err
		}
	}
	return nil
}

// dropRow removes a row's versions below a position from the log, and then the row from the seat.
func (s *seat) dropRow(ctx context.Context, id events.RowID, below uint64) error {
	if err := s.Rows.Drop(ctx, s.handle, below, id); err != nil {
		return err
	}
	s.ask(func(k *knowledge.Seat) {
		if r, there := k.Row(id); !there || r.Seq < below { // else it was written again
			k.Drop(id)
		}
	})
	return nil
}
