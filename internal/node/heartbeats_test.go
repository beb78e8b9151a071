package node_test

import (
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// presenceRenewals are when each node renewed its presence after that moment, by
// the broker's stamps.
func presenceRenewals(all []events.Recorded, after time.Time) map[string][]time.Time {
	renewed := map[string][]time.Time{}
	for _, r := range all {
		if e, ok := r.Event.(events.LeaseRenewed); ok && e.Lease.Kind == events.KindNode && r.At.After(after) {
			renewed[e.Lease.ID] = append(renewed[e.Lease.ID], r.At)
		}
	}
	return renewed
}

// TestCase34HeartbeatsAfterAnOutage: the broker of a whole fleet is away for most
// of what the leases have left, and every node has renewals to make up for when it
// is back. No healthy node loses a seat or its presence: not one claim is made. And
// two heartbeats on, the nodes renew at moments of their own again, not in the one
// instant that the broker came back in (case 34, A2, A4).
func TestCase34HeartbeatsAfterAnOutage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		nodeCount, seats := fleettest.Times(4, 20), fleettest.Times(40, 2000) // the same number on each
		f := newFleet(t)
		heartbeat, away := f.TTL/3, f.TTL/2
		var nodes []*hosted
		for i := range nodeCount {
			var doc []byte
			if i == nodeCount-1 { // the last brings the company: each takes its share of it
				doc = fleettest.Echoes(seats, "")
			}
			nodes = append(nodes, boot(t, f, fmt.Sprintf("n%02d", i), doc, nil))
		}
		awaitEven(t, 5*time.Minute, nodes, seats)
		before := f.History(events.StreamFleet)

		cutOff(nodes, true)
		f.Advance(away)
		cutOff(nodes, false)
		back := time.Now()
		took := f.Until(func() bool { return admitting(nodes) == seats })
		f.Advance(4 * heartbeat)

		after := f.History(events.StreamFleet)
		for _, kind := range []events.LeaseKind{events.KindSeat, events.KindNode} {
			if was, is := claims(before, kind), claims(after, kind); is != was {
				t.Errorf("%d claims of a %s were made over an outage of %v", is-was, kind, away)
			}
		}
		var third []time.Time
		for id, renewed := range presenceRenewals(after, back) {
			if len(renewed) < 3 {
				t.Fatalf("%s has renewed at %v since", id, renewed)
			}
			third = append(third, renewed[2])
		}
		if len(third) != nodeCount {
			t.Fatalf("%d nodes have renewed", len(third))
		}
		slices.SortFunc(third, time.Time.Compare)
		spread := third[len(third)-1].Sub(third[0])
		t.Logf("%d nodes, %d seats: all admitted %v after the broker was back; the third renewals are spread over %v of a heartbeat of %v",
			nodeCount, seats, took, spread, heartbeat)
		if spread < heartbeat/100 {
			t.Errorf("the nodes' renewals lie within %v of each other", spread)
		}
	})
}
