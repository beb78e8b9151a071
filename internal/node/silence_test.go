package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// silenceOf is what the node's API says of the silence of another node, and of the seats that
// it holds.
func (h *hosted) silenceOf(t *testing.T, id string) (node *client.SilentNode, seats int) {
	t.Helper()
	cl := h.client(t)
	defer cl.Close()
	got, err := client.Ask[struct {
		Node *struct {
			Silence *client.SilentNode
			Seats   client.Page[struct{ Silence *client.SilentNode }]
		}
	}](t.Context(), cl, `query($id: ID!) { node(id: $id) { `+client.SilenceFields+` seats { edges { node { `+client.SilenceFields+` } } } } }`, map[string]any{"id": id})
	if err != nil || got.Node == nil {
		t.Fatalf("node %s: %+v, %v", id, got, err)
	}
	for _, s := range got.Node.Seats.Nodes() {
		if s.Silence != nil {
			seats++
		}
	}
	return got.Node.Silence, seats
}

// TestSilenceIsSeenBeforeTheLeaseIsOver: a node that stops renewing is called silent by every
// other within a heartbeat and a sweep, also by one that runs no seats, with when its seats
// will move; then they do. No healthy node ever is.
func TestSilenceIsSeenBeforeTheLeaseIsOver(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const seats = 4
		f := newFleet(t)
		a, b := boot(t, f, "a", fleettest.Echoes(seats, ""), nil), boot(t, f, "b", nil, nil)
		watching := boot(t, f, "c", nil, func(g *node.Given) { g.Config.Node.Roles = []string{"api"} })
		awaitEven(t, 5*time.Minute, []*hosted{a, b}, seats)
		for range 120 {
			f.Advance(time.Second)
			for _, h := range []*hosted{a, b, watching} {
				for _, id := range []string{"a", "b", "c"} {
					if s, _ := h.silenceOf(t, id); s != nil {
						t.Fatalf("%s is healthy, and silent by %s: %+v", id, h.Config.Node.ID, s)
					}
				}
			}
		}

		cut := time.Now()
		cutOff([]*hosted{b}, true)
		f.Advance(f.TTL/3 + a.Config.Seat.SweepInterval + time.Second)
		var moves time.Time
		for _, h := range []*hosted{a, watching} {
			s, silent := h.silenceOf(t, "b")
			if s == nil || silent != seats/2 || s.Since.After(cut.Add(time.Second)) || s.Since.Before(cut.Add(-f.TTL/3)) {
				t.Fatalf("%s says %+v of b, which was cut off at %v, and of %d seats", h.Config.Node.ID, s, cut, silent)
			}
			moves = s.Moves
		}
		if s, _ := b.silenceOf(t, "a"); s != nil {
			t.Errorf("b is cut off, and calls a silent: %+v", s)
		}
		f.Until(func() bool { return a.held() == seats })
		if late := time.Since(moves); late < -time.Second || late > a.Config.Seat.SweepInterval {
			t.Errorf("the seats moved %v after the time that was told", late)
		}
	})
}

func TestAThawedNodeDoesNotCountItsFreezeAgainstItsPeers(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		a := boot(t, f, "a", fleettest.Echoes(1, ""), nil)
		healthy := boot(t, f, "b", nil, nil)
		gone := boot(t, f, "c", nil, nil)
		liveness := func(h *hosted) events.Liveness { return a.Deps().Leases.Liveness(h.Deps().Self) }
		f.Until(func() bool { return liveness(gone) == events.Live })
		cutOff([]*hosted{gone}, true)
		f.Advance(2 * f.TTL)

		a.twin.Clock.Ahead(events.LapsesAfter(f.TTL))
		if got := liveness(healthy); got != events.LivenessUnknown {
			t.Errorf("a healthy peer is %v", got)
		}
		if got := liveness(gone); got != events.Lapsed {
			t.Errorf("a peer that had lapsed before the freeze is %v", got)
		}
		f.Until(func() bool { return liveness(healthy) == events.Live })
		cutOff([]*hosted{gone}, false)
	})
}
