package aggregates_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// TestRestartNeedsLockAndOwner: in a fleet, a live lease is taken only if both its lock and its owner match.
func TestRestartNeedsLockAndOwner(t *testing.T) {
	held := aggregates.EvolveLease(aggregates.Lease{}, 1, claimedLocal(1, alpha, "d-1"))
	for _, c := range []struct {
		lock string
		dead []events.Incarnation
		want bool
	}{
		{"d-1", []events.Incarnation{beta, alpha}, true},
		{"d-2", []events.Incarnation{alpha}, false},
		{"d-1", []events.Incarnation{beta}, false},
		{"d-1", nil, false},
	} {
		_, err := aggregates.DecideLease(held, aggregates.ClaimLease{
			Lease: dev, Owner: alpha2, TTL: ttl, Protocol: 4, Local: c.lock, DeadLocal: c.lock, DeadOwners: &c.dead,
		})
		if (err == nil) != c.want {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
