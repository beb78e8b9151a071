package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestWatchingNodeCountsFreeSeats: a node that runs no seats itself tells Prometheus, too, how many seats no
// node has, since those that run seats may serve no metrics. It says nothing once no node runs seats.
func TestWatchingNodeCountsFreeSeats(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var nodes []*hosted
		for _, id := range []string{"a", "b"} {
			nodes = append(nodes, boot(t, f, id, fleettest.Echoes(4, ""), nil))
		}
		watching := boot(t, f, "c", nil, func(g *node.Given) { g.Config.Node.Roles = []string{"api"} })
		awaitEven(t, 5*time.Minute, nodes, 4)
		for _, c := range []struct {
			cut  []*hosted
			free float64
		}{{nil, 0}, {nodes[:1], 0}, {nodes, -1}} {
			cutOff(c.cut, true)
			f.Advance(2 * f.TTL)
			if got := watching.gauge(t, "tenure_seats_free"); got != c.free {
				t.Errorf("with %d of 2 nodes gone, %v seats are free, want %v", len(c.cut), got, c.free)
			}
		}
	})
}
