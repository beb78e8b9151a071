package integration

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/prune"
)

const keptLeaseEvents = 20 // of each kind: the claims and releases of about ten passes

// Prune removes the leases of old passes, which would otherwise grow with time alone. What remains of a lease
// begins with a claim, and ends with its newest epoch.
func Prune(ctx context.Context, fleet prune.Stream, subjects events.Subjects) error {
	return prune.Old(ctx, fleet, prune.Rule{
		Filter: subjects.Tenure(events.Lease{Kind: events.KindWorker, ID: "*"}), Only: events.OfPass, Keep: keptLeaseEvents,
		Begins: func(m events.Message) bool {
			r, _ := events.Decode(subjects, m) // a message that cannot be decoded is not a claim
			_, isClaim := r.Event.(events.LeaseClaimed)
			return isClaim
		},
	})
}
