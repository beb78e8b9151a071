package admin

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/fleet/upgrade"
)

func (o *Operator) fleet() *upgrade.Fleet {
	return &upgrade.Fleet{Store: o.Store, Shell: o.Shell, Unseen: o.Unseen}
}

func (o *Operator) upgradeFleet(ctx context.Context, _ operation.Act, _ busArgs) (graph.Done, error) {
	if err := o.fleet().Prepare(ctx); err != nil {
		return graph.Done{}, err
	}
	if err := inTime(ctx); err != nil {
		return graph.Done{}, err
	}
	revision, err := o.Shell.Upgrade(ctx, level.Max)
	return graph.Done{Position: revision.Position}, err
}

func (o *Operator) wouldUpgrade() string {
	if now := o.Shell.Level(); now < level.Max {
		return fmt.Sprintf("raise the feature level from %d to %d; older builds can then no longer run in this fleet", now, level.Max)
	}
	return fmt.Sprintf("change nothing: the fleet is at feature level %d already", level.Max)
}
