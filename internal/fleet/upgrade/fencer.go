package upgrade

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
)

// Fencer fences the leases of nodes below the fleet's level. Such a node cannot start, but it may have
// started during the upgrade, or slept through it. Every node runs a Fencer, since the older one may hold
// the duties. It does nothing while the view has no such lease.
type Fencer struct {
	fleet *Fleet
	views Views
	log   *slog.Logger
	wake  chan struct{}

	sawBelowFloor atomic.Bool // a revision below the floor was read, which may be the newest
}

// NewFencer returns a Fencer, which works while Run does.
func NewFencer(fleet *Fleet, views Views, log *slog.Logger) *Fencer {
	return &Fencer{fleet: fleet, views: views, log: log, wake: make(chan struct{}, 1)}
}

// Observe tells f of an event that the view and the shell have seen. It does not block.
func (f *Fencer) Observe(e events.Event) {
	switch e := e.(type) {
	case events.CompanyApplied:
		if e.Level < level.Floor {
			f.sawBelowFloor.Store(true)
		}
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
		if f.sawBelowFloor.Swap(false) {
			if err := f.checkFloor(ctx); err != nil {
				return err
			}
		}
		if stale {
			var err error
			open, err = f.leasesBelow(f.fleet.Shell.Level())
			stale = err != nil // the view reports its own failures
		}
		open = slices.DeleteFunc(open, func(o olderLease) bool { return f.fence(ctx, o) })
		var retry <-chan time.Time
		if stale || len(open) > 0 || f.sawBelowFloor.Load() {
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

// checkFloor stops this node if the fleet is below the floor. That happens if an older node joins a fleet that has no company yet,
// and applies the first revision. The next start of this node names that node.
func (f *Fencer) checkFloor(ctx context.Context) error {
	fleet, err := broker.FleetLevel(ctx, f.fleet.Store)
	if err != nil {
		f.sawBelowFloor.Store(true)
		return nil
	}
	if fleet < level.Floor {
		return fmt.Errorf("a node of a release before %s has applied the fleet's first company; stop that node, and start this one again", level.FloorRelease)
	}

	return nil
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
	case !f.fleet.mayBeAlive(o.lease, now):
		// A fence would make a successor wait another TTL. But a frozen holder may wake and renew,
		// which no view sees, so the lease is checked again.
		return false
	}
	reason := fmt.Sprintf("its build does not support the fleet's feature level, %d", shell.Level())
	if _, err = shell.Fence(ctx, o.lease, o.Epoch, reason, f.fleet.actor()); err != nil {
		return errcode.Is(err, errcode.AlreadyFenced, errcode.NotHeld)
	}
	f.log.Warn("older_node_fenced", "lease", o.lease.String(), "owner", string(o.Owner), "epoch", o.Epoch,
		"do", "stop that node and upgrade it: its build does not support the fleet's feature level")
	return true
}

// olderLease is a tenure of an older build, as the view has it.
type olderLease struct {
	lease events.Lease
	projections.Holder
}

func (o olderLease) inForce(now aggregates.Lease) bool {
	return now.Status != aggregates.LeaseFree && now.Epoch == o.Epoch
}

// leasesBelow lists the leases whose holders do not support a level, presences first.
func (f *Fencer) leasesBelow(needs int) (older []olderLease, err error) {
	add := func(l events.Lease, h *projections.Holder) {
		if h != nil && level.Reported(h.Level) < needs {
			older = append(older, olderLease{l, *h})
		}
	}
	err = f.views.View(func(v projections.View) error {
		fleet, err := v.Fleet()
		if err != nil {
			return err
		}
		for _, n := range fleet.Nodes {
			add(events.NodeLease(n.ID), n.Holder)
		}
		for _, d := range fleet.Duties {
			add(events.Lease{Kind: events.KindWorker, ID: d.Name}, d.Holder)
		}
		if fleet.Held == 0 {
			return nil
		}
		for after := ""; ; {
			page, err := v.Seats(projections.SeatFilter{}, after, projections.MaxPage)
			for _, s := range page.Items {
				add(events.SeatLease(s.Handle), s.Holder)
				after = s.Handle
			}
			if err != nil || !page.More {
				return err
			}
		}
	})

	return older, err
}
