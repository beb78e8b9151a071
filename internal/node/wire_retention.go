package node

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
)

// wireRetention prunes old renewals of leases from the event log.
func (n *Node) wireRetention() module {
	renewals := &duty.Renewals{
		TTL: n.Store.LeaseTTL(), Before: n.logClock.Before, Log: n.Log,
		Purge: func(ctx context.Context, below uint64) error {
			return n.Store.Stream(events.StreamFleet).Purge(ctx, n.Store.Subjects().Renewals(), below)
		},
	}
	return module{retain: renewals.Tick}
}
