package aggregates_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// Nodes of release 0.6.0 state a role's lease_ttl in their claims, renewals and fences.
func TestATakerJudgesByTheNewestEventsTTL(t *testing.T) {
	const fleet, short = 45 * time.Second, 6 * time.Second
	for _, c := range []struct {
		newest events.Event
		ttl    time.Duration
	}{
		{events.LeaseClaimed{Epoch: 1, Owner: alpha, TTL: 6000}, short},
		{events.LeaseClaimed{Epoch: 1, Owner: alpha, TTL: 45000}, fleet},
		{events.LeaseRenewed{Epoch: 1, Owner: alpha, TTL: 6000}, short},
		{events.LeaseRenewed{Epoch: 1, Owner: alpha}, fleet},
		{events.LeaseFenced{Epoch: 1, Owner: alpha, TTL: 6000}, short},
		{events.LeaseFenced{Epoch: 1, Owner: alpha}, fleet},
	} {
		for _, early := range []time.Duration{0, time.Millisecond} {
			claim := aggregates.ClaimLease{
				Lease: dev, Owner: "taker:00000001", TTL: fleet, Unseen: events.LapsesAfter(c.ttl) - early, Known: true,
			}
			if _, err := aggregates.DecideLease(leaseAfter(c.newest), claim); (err == nil) != (early == 0) {
				t.Errorf("%v after %+v: %v", claim.Unseen, c.newest, err)
			}
		}
	}
}
