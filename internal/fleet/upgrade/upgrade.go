// Package upgrade sets and raises the fleet's feature level, and keeps older nodes out afterwards. Package
// level says what a level is.
package upgrade

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
)

// Views is a node's read model.
type Views interface {
	View(func(projections.View) error) error
	AwaitPosition(ctx context.Context, st events.Stream, position uint64) error
}

// Fleet is a fleet as one node reaches it. It is safe for concurrent use.
type Fleet struct {
	Store  broker.Store
	Shell  *commands.Shell
	Unseen commands.Unseen // if nil, no lease counts as lapsed

	// DeadLocal and DeadOwners name this node's dead predecessors, as in a claim. They may be left out.
	DeadLocal  string
	DeadOwners *[]events.Incarnation
}

// First returns the level of a fleet's first revision, which is the highest that all live nodes support, and creates its streams.
func (f *Fleet) First(ctx context.Context) (int, error) {
	older, err := f.nodesBelow(ctx, level.Max)
	switch {
	case err != nil:
		return 0, err
	case len(older) > 0:
		return level.Floor, nil // every node has created its streams
	case commands.DryRuns(ctx):
		return level.Max, nil
	}

	return level.Max, broker.CreateStreams(ctx, f.Store, level.Max)
}

// Prepare does all that comes before Shell.Upgrade: it refuses with OLDER_NODE while an older build has a
// live presence or seat, and creates the new streams. An older node that starts between the two is left to
// the Fencer.
func (f *Fleet) Prepare(ctx context.Context) error {
	r, _, err := f.Shell.Company(ctx)
	if err != nil {
		return err
	}
	newest, _ := r.Event.(events.CompanyApplied)
	if due, err := aggregates.DecideUpgrade(newest, level.Max); err != nil || len(due) == 0 {
		return err
	}
	older, err := f.nodesBelow(ctx, level.Max)
	switch {
	case err != nil:
		return err
	case len(older) > 0:
		return errcode.New(errcode.OlderNode, "feature level %d is not supported by %s: upgrade or stop each older node, and try again; a node that was killed counts for one lease TTL (%v)",
			level.Max, older.String(), f.Store.LeaseTTL())
	case commands.DryRuns(ctx):
		return nil
	}
	return broker.CreateStreams(ctx, f.Store, level.Max)
}
