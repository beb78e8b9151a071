package node_test

import (
	"bytes"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

func TestLeaseTTLReachesTheClaimAndIsAtMostTheFleets(t *testing.T) {
	t.Parallel()
	doc := func(ttl string) []byte {
		return bytes.ReplaceAll(fleettest.Echoes(1, ""), []byte("runner:"), []byte("lease_ttl: "+ttl+", runner:"))
	}
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		h := boot(t, f, "a", doc("6s"), nil)
		awaitShares(t, 30*time.Second, []*hosted{h}, 1)
		seat := fleettest.SeatName(0)
		if claim := f.Tenures(seat)[0]; claim.TTL != 6000 {
			t.Errorf("the claim is %+v", claim)
		}
		done, err := h.Deps().Operator.Apply(t.Context(), operation.Act{Actor: "ops", Reason: "longer"}, string(doc("46s")), nil, false)
		if err != nil || len(done.Problems) != 1 || done.Revision != 0 {
			t.Errorf("apply above the fleet's TTL: %+v, %v", done, err)
		}
		if _, err := h.Shell().Fence(t.Context(), events.SeatLease(seat), 1, "stuck", "ops"); err != nil {
			t.Fatal(err)
		}
		var fences []events.Millis
		for _, r := range f.History(events.StreamFleet) {
			if fence, ok := r.Event.(events.LeaseFenced); ok {
				fences = append(fences, fence.TTL)
			}
		}
		if !slices.Equal(fences, []events.Millis{6000}) {
			t.Errorf("the fences have the TTLs %v", fences)
		}
	})
}
