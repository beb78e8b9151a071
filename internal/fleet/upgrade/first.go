// Package upgrade sets and raises the fleet's feature level, and keeps older nodes out afterwards. Package
// level says what a level is.
package upgrade

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
)

// First returns the level of a fleet's first revision, which is the highest that all live nodes support, and
// creates its streams. It reads the log, because a node that is starting has no views yet. Nor can such a
// node tell who has lapsed: it passes nil, and every presence that was not ended counts.
func First(ctx context.Context, store broker.Store, lapsed func(events.Incarnation) bool) (int, error) {
	presences, err := broker.FactsOf(store, events.StreamFleet).LastPerSubject(ctx, store.Subjects().Tenure(events.NodeLease("*")))
	if err != nil {
		return 0, fmt.Errorf("read the levels of the nodes: %w", err)
	}
	lowest := level.Max
	count := func(owner events.Incarnation, reported int) {
		if lapsed == nil || !lapsed(owner) {
			lowest = min(lowest, level.Reported(reported))
		}
	}
	for _, msg := range presences {
		r, err := events.Decode(store.Subjects(), msg)
		if err != nil {
			return 0, err
		}
		switch e := r.Event.(type) {
		case events.LeaseClaimed:
			count(e.Owner, e.Level)
		case events.NodeReported:
			count(e.Owner, e.Node.Level)
		}
	}
	if commands.DryRuns(ctx) {
		return lowest, nil
	}
	return lowest, broker.CreateStreams(ctx, store, lowest)
}
