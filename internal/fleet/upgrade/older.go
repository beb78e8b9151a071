package upgrade

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
)

// olderNodes has the nodes that lack a feature level and may be alive. It maps each node's id to the position of the newest
// event of one lease that the node holds. A living node renews that lease at every heartbeat.
type olderNodes map[string]uint64

func (o olderNodes) String() string { return strings.Join(slices.Sorted(maps.Keys(o)), ", ") }

// renewedAfter reports whether one of the nodes has written after that position, and so has not died before it.
func (o olderNodes) renewedAfter(position uint64) bool {
	return slices.Max(slices.Collect(maps.Values(o))) > position
}

// nodesBelow finds the nodes that lack a level and hold a presence or a seat. It reads the event log, because a node that is
// starting has no views yet.
func (f *Fleet) nodesBelow(ctx context.Context, needs int) (olderNodes, error) {
	subjects := f.Store.Subjects()
	tenures, err := broker.FactsOf(f.Store, events.StreamFleet).LastPerSubject(ctx, subjects.Tenure(events.Lease{Kind: "*", ID: "*"}))
	if err != nil {
		return nil, fmt.Errorf("read the levels of the nodes: %w", err)
	}

	older := olderNodes{}
	for _, msg := range tenures {
		r, err := events.Decode(subjects, msg)
		if err != nil {
			return nil, err
		}

		claim, held := claimOf(r.Event)
		_, counted := older[claim.Owner.NodeID()]
		if !held || counted || level.Reported(claim.Level) >= needs {
			continue
		}

		now, err := f.Shell.Lease(ctx, claim.Lease)
		if err != nil {
			return nil, err
		}
		if now.Epoch == claim.Epoch && f.mayBeAlive(claim.Lease, now) {
			older[claim.Owner.NodeID()] = now.Last
		}
	}

	return older, nil
}

// claimOf returns who holds a presence or a seat whose tenure has e as its newest event. A fenced tenure has no holder here:
// it cannot be renewed, and a restore fences all tenures.
func claimOf(e events.Event) (_ events.LeaseClaimed, held bool) {
	switch e := e.(type) {
	case events.LeaseClaimed:
		return e, e.Lease.Kind != events.KindWorker
	case events.NodeReported:
		return events.LeaseClaimed{Lease: e.Lease, Epoch: e.Epoch, Owner: e.Owner, Level: e.Node.Level}, true
	}

	return events.LeaseClaimed{}, false
}

// mayBeAlive reports whether a lease's holder may be alive. The holder is known to be gone exactly if this node could claim the lease.
func (f *Fleet) mayBeAlive(l events.Lease, now aggregates.Lease) bool {
	claim := aggregates.ClaimLease{Lease: l, Owner: f.Shell.Self(), TTL: f.Store.LeaseTTL(), DeadLocal: f.DeadLocal, DeadOwners: f.DeadOwners}
	if f.Unseen != nil {
		claim.Unseen, claim.Known = f.Unseen(now.Last)
	}
	_, err := aggregates.DecideLease(now, claim)

	return errors.As(err, new(*aggregates.HeldError))
}
