package node_test

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph/client"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/sagas"
)

// heldOpen is a retirement that stands still between its mark and the deletion.
type heldOpen struct {
	duty.Boxes
	at, goOn chan struct{}
}

// Empty implements duty.Boxes.
func (h heldOpen) Empty(ctx context.Context, mail commands.Purger, s sagas.Retirement) error {
	close(h.at)
	select {
	case <-h.goOn:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	return h.Boxes.Empty(ctx, mail, s)
}

// holdRetirements makes the node's next retirement stand still.
func (h *hosted) holdRetirements(t *testing.T) heldOpen {
	t.Helper()
	var held heldOpen
	err := h.Retire(func(cursors *commands.Cursors) duty.Boxes {
		held = heldOpen{cursors, make(chan struct{}), make(chan struct{})}
		return held
	})
	if err != nil {
		t.Fatal(err)
	}
	return held
}

// nodeSeats is who has which seats, as an answer says.
type nodeSeats map[string][]string

// fleetSeats asks GET /query/fleet.
func fleetSeats(ctx context.Context, api *client.Client) (nodeSeats, error) {
	status, page, err := api.Get(ctx, "/query/fleet")
	if err != nil {
		return nil, err
	}
	var got struct {
		Nodes []struct {
			ID    string
			Seats []string
		}
	}
	if err := json.Unmarshal(page, &got); err != nil || status != http.StatusOK {
		return nil, fmt.Errorf("%d: %w", status, err)
	}
	all := nodeSeats{}
	for _, n := range got.Nodes {
		all[n.ID] = n.Seats
	}
	return all, nil
}

// queryFleet is fleetSeats, which must be answered.
func (h *hosted) queryFleet(t *testing.T) nodeSeats {
	t.Helper()
	got, err := fleetSeats(t.Context(), h.client(t))
	if err != nil {
		t.Fatal(err)
	}
	return got
}

// graphFleet asks GraphQL for the same, and for who owns that seat.
func (h *hosted) graphFleet(t *testing.T, handle string) (all nodeSeats, owner, state string) {
	t.Helper()
	got, err := client.Ask[struct {
		Fleet struct {
			Nodes []struct {
				ID    string
				Seats client.Page[client.Seat]
			}
		}
		Seat struct{ State, Owner string }
	}](t.Context(), h.client(t),
		`query($h: ID!) { fleet { nodes { id seats { edges { node { handle } } } } } seat(handle: $h) { state owner } }`, map[string]any{"h": handle})
	if err != nil {
		t.Fatal(err)
	}
	all = nodeSeats{}
	for _, n := range got.Fleet.Nodes {
		all[n.ID] = []string{}
		for _, e := range n.Seats.Edges {
			all[n.ID] = append(all[n.ID], e.Node.Handle)
		}
	}
	return all, got.Seat.Owner, got.Seat.State
}

// TestFleetShowsARetirementsHolder proves O2 on a running fleet: while the mailbox
// of a removed seat is being deleted, both nodes' fleet views name the node whose
// duty does it as the seat's holder, under an incarnation that is nobody's host; no
// host runs the seat or takes its lease for one that it forgot; and once the
// retirement is over nobody has it.
func TestFleetShowsARetirementsHolder(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		var nodes []*hosted
		for _, id := range []string{"a", "b"} {
			nodes = append(nodes, boot(t, f, id, fleettest.Echoes(3, ""), nil))
		}
		a, gone := nodes[0], fleettest.SeatName(2)
		fleettest.Eventually(t, time.Minute, "all seats are held", func() bool { return admitting(nodes) == 3 })
		_, next, err := roster.Pack("company.yaml", fleettest.Echoes(2, ""))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := a.Shell().Apply(t.Context(), next); err != nil {
			t.Fatal(err)
		}
		var released uint64
		fleettest.Eventually(t, 20*time.Second, "the removed seat is given up", func() bool {
			l, err := a.Shell().Lease(t.Context(), events.SeatLease(gone))
			released = l.Last
			return err == nil && l.Owner == "" && admitting(nodes) == 2
		})
		if err := a.Views.AwaitPosition(t.Context(), events.StreamFleet, released); err != nil {
			t.Fatal(err)
		}
		held := a.holdRetirements(t)
		ended := make(chan error, 1)
		go func() {
			_, err := a.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "gone for good"}, operation.RetireMailbox{Handle: gone, Now: true})
			ended <- err
		}()
		<-held.at
		// Passes come and go meanwhile: none of them may take the lease for its own.
		f.Advance(3 * a.Config.Seat.SweepInterval)

		for _, h := range nodes {
			fleettest.Eventually(t, 20*time.Second, h.Config.Node.ID+" shows the retirement's holder", func() bool {
				return slices.Contains(h.queryFleet(t)["a"], gone)
			})
			byREST := h.queryFleet(t)
			byGraph, owner, state := h.graphFleet(t, gone)
			for way, got := range map[string]nodeSeats{"/query/fleet": byREST, "GraphQL": byGraph} {
				if !slices.Contains(got["a"], gone) || slices.Contains(got["b"], gone) {
					t.Errorf("%s of %s: %v; want %s with a", way, h.Config.Node.ID, got, gone)
				}
			}
			if node := events.Incarnation(owner).NodeID(); node != "a" || events.Incarnation(owner) == a.Shell().Self() || state != "REMOVED" {
				t.Errorf("%s says that the seat is %s and %s's; want it removed, and the duty's on a, which is not %s", h.Config.Node.ID, state, owner, a.Shell().Self())
			}
		}
		for _, h := range nodes {
			if slices.Contains(h.Host().Held(), gone) {
				t.Errorf("the host of %s runs the seat", h.Config.Node.ID)
			}
			if n := h.logs.Count(`msg=(seat_given_back|seat_claimed) .*seat=` + gone + ` epoch=2`); n > 0 {
				t.Errorf("the host of %s touched the lease of the retirement", h.Config.Node.ID)
			}
		}
		close(held.goOn)
		if err := <-ended; err != nil {
			t.Fatalf("the retirement: %v", err)
		}
		for _, h := range nodes {
			fleettest.Eventually(t, 20*time.Second, h.Config.Node.ID+" shows no holder any more", func() bool {
				_, owner, _ := h.graphFleet(t, gone)
				return owner == "" && !slices.Contains(h.queryFleet(t)["a"], gone)
			})
		}
	})
}
