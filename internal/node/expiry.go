package node

import (
	"cmp"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// expiry returns when the tenure with that epoch ends without a renewal, or ended, by the newest event of its
// lease. It returns the zero time when that is not known: a lapsed lease loses its renewals to the retention,
// and the older event that is then its newest does not say when the last of them was.
func expiry(newest events.Recorded, epoch uint64, ttl time.Duration, now time.Time) time.Time {
	lease := aggregates.EvolveLease(aggregates.Lease{}, newest.Seq, newest.Event)
	if lease.Status == aggregates.LeaseFree || lease.Epoch != epoch {
		return time.Time{}
	}
	ttl = cmp.Or(lease.TTL, ttl)
	_, renewal := newest.Event.(events.LeaseRenewed)
	if !renewal && lease.Status != aggregates.LeaseFenced && now.Sub(newest.At) > events.LapsesAfter(ttl) {
		return time.Time{}
	}
	return newest.At.Add(ttl)
}
