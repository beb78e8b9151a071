package integration

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/events"
)

const (
	keptLeaseEvents = 20     // of each kind: the claims and releases of about ten passes
	maxPruned       = 10_000 // events of one kind in one call
)

// Stream is FLEET, as pruning needs it.
type Stream interface {
	Subjects(ctx context.Context, filter string) (map[string]uint64, error)
	Next(ctx context.Context, filter string, from uint64) (events.Message, error)
	Purge(ctx context.Context, filter string, below uint64) error
}

// Prune removes the leases of old passes, which would otherwise grow with time alone. What remains of a lease
// begins with a claim, and ends with its newest epoch.
func Prune(ctx context.Context, fleet Stream, subjects events.Subjects) error {
	counts, err := fleet.Subjects(ctx, subjects.Tenure(events.Lease{Kind: events.KindWorker, ID: "*"}))
	if err != nil {
		return fmt.Errorf("count the passes of integrations: %w", err)
	}
	for subject, count := range counts {
		if count <= keptLeaseEvents || !events.OfPass(subject) {
			continue
		}
		var m events.Message
		below := uint64(1)
		for range min(count-keptLeaseEvents, maxPruned) + 1 {
			if m, err = fleet.Next(ctx, subject, m.Seq+1); err != nil {
				return fmt.Errorf("read %s: %w", subject, err)
			}
			r, _ := events.Decode(subjects, m) // anything else is no place to cut
			if _, ok := r.Event.(events.LeaseClaimed); ok {
				below = m.Seq
			}
		}
		if err := fleet.Purge(ctx, subject, below); err != nil {
			return fmt.Errorf("prune %s: %w", subject, err)
		}
	}
	return nil
}
