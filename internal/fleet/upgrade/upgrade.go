package upgrade

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
)

// catchUpTimeout bounds the wait for the read model, which stands still on a node that is cut off or stopping.
const catchUpTimeout = 30 * time.Second

// Views is a node's read model.
type Views interface {
	View(func(projections.View) error) error
	AwaitPosition(ctx context.Context, st events.Stream, position uint64) error
}

// Fleet is a fleet as one node reaches it. It is safe for concurrent use.
type Fleet struct {
	Store  broker.Store
	Shell  *commands.Shell
	Views  Views
	Unseen commands.Unseen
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
	nodes, err := f.olderNodes(ctx)
	switch {
	case err != nil:
		return err
	case len(nodes) > 0:
		return errcode.New(errcode.OlderNode, "feature level %d is not supported by %s: upgrade or stop each older node, and try again; a node that was killed counts for one lease TTL (%v)",
			level.Max, strings.Join(nodes, ", "), f.Store.LeaseTTL())
	case commands.DryRuns(ctx):
		return nil
	}
	return broker.CreateStreams(ctx, f.Store, level.Max)
}

// olderNodes names the nodes of older builds that have a live presence or seat, sorted.
func (f *Fleet) olderNodes(ctx context.Context) ([]string, error) {
	last, err := broker.FactsOf(f.Store, events.StreamFleet).Last(ctx, f.Store.Subjects().Tenure(events.Lease{Kind: "*", ID: "*"}))
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return nil, err
	}
	waiting, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	if err := f.Views.AwaitPosition(waiting, events.StreamFleet, last.Seq); err != nil {
		return nil, fmt.Errorf("%w: this node has not read the newest claims: %w", events.ErrUnavailable, err)
	}
	older, err := f.leasesBelow(level.Max)
	if err != nil {
		return nil, err
	}
	var nodes []string
	for _, o := range older {
		if o.lease.Kind == events.KindWorker || slices.Contains(nodes, o.NodeID()) {
			continue
		}
		now, err := f.Shell.Lease(ctx, o.lease)
		if err != nil {
			return nil, err
		}
		if o.inForce(now) && !f.lapsed(o, now) {
			nodes = append(nodes, o.NodeID())
		}
	}
	slices.Sort(nodes)
	return nodes, nil
}

// olderLease is a tenure of an older build, as the view has it.
type olderLease struct {
	lease events.Lease
	projections.Holder
}

func (o olderLease) inForce(now aggregates.Lease) bool {
	return now.Status != aggregates.LeaseFree && now.Epoch == o.Epoch
}

// lapsed reports whether the lease has provably lapsed. Unknown counts as alive.
func (f *Fleet) lapsed(o olderLease, now aggregates.Lease) bool {
	age, known := f.Unseen(now.Last)
	return events.Judge(o.TTL.Duration(), age, known) == events.Lapsed
}

// leasesBelow lists the leases whose holders do not support a level, presences first.
func (f *Fleet) leasesBelow(needs int) (older []olderLease, err error) {
	add := func(l events.Lease, h *projections.Holder) {
		if h != nil && level.Reported(h.Level) < needs {
			older = append(older, olderLease{l, *h})
		}
	}
	err = f.Views.View(func(v projections.View) error {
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
