package backup

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// Wait returns about how long the restored fleet waits after its start for the leases in the file to lapse, or 0 if
// none was held. The fleet's lease TTL is the longer of the backup's and nodeTTL.
func (p *Plan) Wait(nodeTTL time.Duration) time.Duration {
	for _, l := range p.file.leases {
		if l.Status == aggregates.LeaseHeld || l.Status == aggregates.LeaseFenced {
			return max(nodeTTL, p.LeaseTTL())
		}
	}
	return 0
}

// SeatsWait reports whether a restore fenced seats, and no seat has been claimed since.
func SeatsWait(ctx context.Context, store broker.Store) (bool, error) {
	if broker.RestorationOf(store).ID == "" {
		return false, nil
	}
	subjects := store.Subjects()
	m, err := store.Stream(events.StreamFleet).Last(ctx, subjects.Prefix()+".fleet.lease."+string(events.KindSeat)+".*.tenure")
	if errors.Is(err, events.ErrNotFound) {
		return false, nil
	}
	fence, _ := decode[events.LeaseFenced](subjects, m)
	return fence.By == events.RestoreActor, err
}
