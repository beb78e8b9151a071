package node_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// asks puts a question to the node again and again, until stop is called, and
// returns how often it was answered. An answer that is not so fails the test.
func (h *hosted) asks(t *testing.T, so func(nodeSeats) error) (stop func() int) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var asking sync.WaitGroup
	api, answered := h.client(t), 0
	asking.Go(func() {
		tick := time.NewTicker(500 * time.Millisecond)
		defer tick.Stop()
		for {
			select {
			case <-ctx.Done():
				return
			case <-tick.C:
			}
			got, err := fleetSeats(context.WithoutCancel(ctx), api)
			if err == nil {
				err = so(got)
			}
			if err != nil {
				t.Errorf("%s: %v", h.Config.Node.ID, err)
				return
			}
			answered++
		}
	})
	end := sync.OnceFunc(func() { cancel(); asking.Wait() })
	t.Cleanup(end)
	return func() int { end(); return answered }
}

// TestCase26DutiesMoveUnderLoad: the maintenance duty is moved to and fro between
// two nodes, by fencing whoever has it, while mail flows to their
// seats and both are asked about the fleet. Every seat stays where it was, in its
// first tenure, every mail takes one turn, every question is answered alike, and
// each node has the duty again and again (case 26).
func TestCase26DutiesMoveUnderLoad(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const seats = 4
		f := seattest.New(t, 2*nodeconfig.MinTTLSeconds*time.Second) // a node looks for a duty to take as often as it renews
		var nodes []*hosted
		for _, id := range []string{"a", "b"} {
			nodes = append(nodes, boot(t, f, id, fleettest.Echoes(seats, ""), func(g *node.Given) { g.Config.Mailbox.Tick = time.Second }))
		}
		awaitShares(t, 30*time.Second, nodes, seats/2, seats/2)
		a := nodes[0]
		flow := a.flow(t, seats, 100*time.Millisecond)
		marks := map[string]int{}
		var stops []func() int
		for _, h := range nodes {
			var first nodeSeats
			fleettest.Eventually(t, 20*time.Second, "it shows both nodes' seats", func() bool {
				first = h.queryFleet(t)
				return len(first["a"]) == seats/2 && len(first["b"]) == seats/2
			})
			lines, _ := h.logs.From(0)
			marks[h.Config.Node.ID] = len(lines)
			stops = append(stops, h.asks(t, func(now nodeSeats) error {
				if !slices.Equal(now["a"], first["a"]) || !slices.Equal(now["b"], first["b"]) {
					return fmt.Errorf("the seats are %v, were %v", now, first)
				}
				return nil
			}))
		}
		before := claims(f.History(events.StreamFleet), events.KindSeat)

		op, lease := f.Op, events.Lease{Kind: events.KindWorker, ID: "maintenance"}
		owned := func() (now aggregates.Lease) {
			t.Helper()
			fleettest.Eventually(t, 30*time.Second, "somebody has the duty", func() bool {
				var err error
				now, err = op.Lease(t.Context(), lease)
				return err == nil && now.Status == aggregates.LeaseHeld
			})
			return now
		}
		terms := map[string]int{owned().Owner.NodeID(): 1}
		for range fleettest.Times(5, 50) {
			now := owned()
			if _, err := op.Fence(t.Context(), lease, now.Epoch, "moved away", "ops"); err != nil && !errors.As(err, new(*aggregates.EndedError)) {
				t.Fatal(err)
			}
			fleettest.Eventually(t, 30*time.Second, "somebody has it after that", func() bool { return owned().Epoch > now.Epoch })
			terms[owned().Owner.NodeID()]++
		}
		done := flow.answered(t, a, time.Minute)
		for id, c := range done {
			if c.Attempts != 1 {
				t.Errorf("%s took %d turns", id, c.Attempts)
			}
		}
		for i, stop := range stops {
			if stop() == 0 {
				t.Errorf("%s was asked nothing", nodes[i].Config.Node.ID)
			}
		}
		if now := claims(f.History(events.StreamFleet), events.KindSeat); now != before {
			t.Errorf("%d seats were claimed meanwhile", now-before)
		}
		for _, h := range nodes {
			lines, _ := h.logs.From(marks[h.Config.Node.ID])
			for _, line := range lines {
				if strings.Contains(line, "msg=seat_detached ") || strings.Contains(line, "msg=seat_admission_stale ") {
					t.Errorf("%s let go of a seat, or refused turns: %s", h.Config.Node.ID, line)
				}
			}
			if h.logs.Count(`msg=duty_lost .*duty=maintenance`) == 0 && terms[h.Config.Node.ID] > 1 {
				t.Errorf("%s lost the duty and does not say so", h.Config.Node.ID)
			}
		}
		t.Logf("%d mails; terms of the duty by node: %v", len(done), terms)
		fleettest.Audit(t, a.client(t))
	})
}
