package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestSurplusSpreads: the surplus of a node goes to one that joins within a
// minute, whatever its size, each seat by one handoff (P4,
// docs/design/leases.md).
func TestSurplusSpreads(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := fleettest.Times(20, 900)
		f := newFleet(t)
		nodes := []*hosted{boot(t, f, "a", fleettest.Echoes(2*n, ""), nil)}
		awaitShares(t, time.Minute, nodes, 2*n)
		nodes = append(nodes, boot(t, f, "b", nil, nil))
		took := awaitShares(t, time.Minute, nodes, n, n)
		dark, bySeat := darkFor(f.History(events.StreamFleet))
		t.Logf("%d seats spread in %v, dark for p50 %v, p99 %v", n, took, percentile(dark, 50), percentile(dark, 99))
		if took > time.Minute {
			t.Errorf("it took %v", took)
		}
		if len(bySeat) != n || len(dark) != n {
			t.Errorf("%d handoffs of %d seats completed, want %d of as many", len(dark), len(bySeat), n)
		}
		fleettest.Audit(t, nodes[1].client(t))
	})
}
