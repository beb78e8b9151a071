package upgrade

import (
	"context"
	"log/slog"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// watchEvery is how often a starting node reads the leases of older nodes.
const watchEvery = time.Second

// AwaitOlderNodes returns once the fleet is at level.Floor, or may be raised to it. If a node below the floor is alive, it refuses
// with OLDER_NODE. It writes nothing.
//
// A lease does not show whether its holder was killed. So it watches the leases of older nodes until one is renewed or all
// have lapsed, which takes about one TTL. clock must be the one behind f.Unseen.
func (f *Fleet) AwaitOlderNodes(ctx context.Context, clock *broker.LogClock, log *slog.Logger) error {
	var began uint64 // the end of the event log when the watch began
	for {
		if err := clock.Sample(ctx); err != nil {
			return err
		}

		r, _, err := f.Shell.Company(ctx)
		if err != nil {
			return err
		}
		if newest, _ := r.Event.(events.CompanyApplied); newest.Level >= level.Floor {
			return nil
		}

		older, err := f.nodesBelow(ctx, level.Floor)
		switch {
		case err != nil || len(older) == 0:
			return err
		case began == 0:
			began = clock.Head()
			log.Warn("older_nodes_awaited", "nodes", older.String(), "wait", f.Store.LeaseTTL(),
				"do", "nothing if they have stopped: this node starts once their leases have lapsed; it refuses to start if one still runs")
		case older.renewedAfter(began):
			return refuseToStart(older)
		}

		if !retry.Sleep(ctx, watchEvery) {
			return context.Cause(ctx)
		}
	}
}

// RaiseToFloor raises a fleet that is below level.Floor to that level. A node calls it after AwaitOlderNodes and before any other
// write, so all its other code may take the floor for granted.
func (f *Fleet) RaiseToFloor(ctx context.Context, log *slog.Logger) error {
	from, err := broker.FleetLevel(ctx, f.Store)
	if err != nil || from >= level.Floor {
		return err
	}
	if err := broker.CreateStreams(ctx, f.Store, level.Floor); err != nil {
		return err
	}

	// The actor must not be that of a start's company file, or the next start would take the revision for one that a file brought.
	ctx = commands.Acting(ctx, f.actor(), "raise the feature level to that of release "+level.FloorRelease)
	raised, err := f.Shell.Upgrade(ctx, level.Floor)
	if err == nil && raised.New {
		log.Info("feature_level_raised", "from", from, "to", level.Floor, "revision", raised.Revision)
	}

	return err
}

func (f *Fleet) actor() string { return "node:" + f.Shell.Self().NodeID() }

func refuseToStart(older olderNodes) error {
	return &exitcode.Error{Code: exitcode.BadConfig, Err: errcode.New(errcode.OlderNode,
		"this build cannot run beside releases before %s, which still run on: %s. The fleet is unchanged, so you can start the old program here again. "+
			"To upgrade, make a backup with the old program, stop all nodes, and start this build on each; that cannot be undone. "+
			"To upgrade without a pause, go to %[1]s first",
		level.FloorRelease, older.String())}
}
