package upgrade

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Fencer fences the leases of nodes below the fleet's level. Such a node cannot start, but it may have
// started during the upgrade, or slept through it. Every node runs a Fencer, since the older one may hold
// the duties. It does nothing while the view has no such lease.
type Fencer struct {
	fleet *Fleet
	log   *slog.Logger
	wake  chan struct{}
}

// NewFencer returns a Fencer, which works while Run does.
func NewFencer(fleet *Fleet, log *slog.Logger) *Fencer {
	return &Fencer{fleet, log, make(chan struct{}, 1)}
}

// Observe tells f of an event that the view and the shell have seen. It does not block.
func (f *Fencer) Observe(e events.Event) {
	switch e := e.(type) {
	case events.CompanyApplied:
	case events.LeaseClaimed:
		if level.Reported(e.Level) >= f.fleet.Shell.Level() {
			return
		}
	default:
		return
	}
	select {
	case f.wake <- struct{}{}:
	default:
	}
}

// Run fences until ctx ends.
func (f *Fencer) Run(ctx context.Context) error {
	var open []olderLease
	for stale := true; ; {
		if fleet := f.fleet.Shell.Level(); stale && fleet > level.Base {
			var err error
			open, err = f.fleet.leasesBelow(fleet)
			stale = err != nil // the view reports its own failures
		} else {
			stale = false
		}
		open = slices.DeleteFunc(open, func(o olderLease) bool { return f.fence(ctx, o) })
		var retry <-chan time.Time
		if stale || len(open) > 0 {
			retry = time.After(f.fleet.Store.LeaseTTL() / 3)
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-f.wake:
			stale = true
		case <-retry:
		}
	}
}

// fence fences o if it is alive, and reports whether it can no longer be renewed.
func (f *Fencer) fence(ctx context.Context, o olderLease) (done bool) {
	shell := f.fleet.Shell
	now, err := shell.Lease(ctx, o.lease)
	switch {
	case err != nil:
		return false // heartbeats report a log that does not answer
	case !o.inForce(now) || now.Status == aggregates.LeaseFenced:
		return true
	case f.fleet.lapsed(o, now):
		// A fence would make a successor wait another TTL. But a frozen holder may wake and renew,
		// which no view sees, so the lease is checked again.
		return false
	}
	reason := fmt.Sprintf("its build does not support the fleet's feature level, %d", shell.Level())
	if _, err = shell.Fence(ctx, o.lease, o.Epoch, reason, "node:"+shell.Self().NodeID()); err != nil {
		return errcode.Is(err, errcode.AlreadyFenced, errcode.NotHeld)
	}
	f.log.Warn("older_node_fenced", "lease", o.lease.String(), "owner", string(o.Owner), "epoch", o.Epoch,
		"do", "stop that node and upgrade it: its build does not support the fleet's feature level")
	return true
}
