package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestIdleNodeHearsLittle: beside a node that holds 2,000 seats, one that may run
// none of them gets at most ten messages from the broker in a sweep of five
// seconds, the presences that it reads not counted: what a fleet costs its nodes
// does not grow with its seats (P11).
func TestIdleNodeHearsLittle(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := fleettest.Times(200, 2000)
		f := newFleet(t)
		busy := boot(t, f, "busy", fleettest.Echoes(n, "zone: a"), func(g *node.Given) { g.Config.Node.Labels = map[string]string{"zone": "a"} })
		awaitShares(t, 8*time.Minute, []*hosted{busy}, n)
		idle := boot(t, f, "idle", nil, nil)
		f.Until(func() bool { return len(idle.NotReady()) == 0 })
		f.Advance(idle.Config.Seat.SweepInterval)

		const sweeps = 12
		before := idle.twin.Conn.Received()
		f.Advance(sweeps * idle.Config.Seat.SweepInterval)
		got := float64(idle.twin.Conn.Received()-before) / sweeps
		// Two nodes, a claim and a renewal of each, and the end of the list.
		const presences = 2*2 + 1
		t.Logf("beside %d held seats: %.1f messages a sweep, %d of them for the presences", n, got, presences)
		if got > 10+presences {
			t.Errorf("an idle node got %.1f messages a sweep beside %d held seats, want at most 10 beyond the presences", got, n)
		}
	})
}
