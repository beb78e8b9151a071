package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestLateCommandMeansItsTenure: a release on its way from one node to another says
// which tenure it means, so it does nothing when it comes once the seat has changed hands.
func TestLateCommandMeansItsTenure(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFleet(t)
		often := func(g *node.Given) { g.Config.Seat.SweepInterval = time.Second }
		a, b := boot(t, f, "a", fleettest.Echoes(2, ""), often), boot(t, f, "b", nil, often)
		awaitShares(t, 30*time.Second, []*hosted{a, b}, 1, 1)
		handle := a.Host().Held()[0]
		before, err := a.Host().MayStart(handle)
		if err != nil {
			t.Fatal(err)
		}
		answer := make(chan error)
		b.twin.Conn.Faults.Delay(5 * time.Second)
		go func() {
			_, err := b.Deps().Operator.Operate(t.Context(), operation.Act{Actor: "ops", Reason: "x"}, operation.ReleaseSeat{Handle: handle})
			answer <- err
		}()
		synctest.Wait()
		if err := a.Host().GiveBack(t.Context(), handle, 0); err != nil {
			t.Fatal(err)
		}
		var after uint64
		f.Until(func() bool { // a, which has room, takes the seat again
			after, err = a.Host().MayStart(handle)
			return err == nil && after > before
		})
		if err := <-answer; !errcode.Is(err, errcode.OtherTenure) {
			t.Errorf("the late command was answered with %v", err)
		}
		if now, err := a.Host().MayStart(handle); err != nil || now != after {
			t.Errorf("after it, the seat has tenure %d, %v; want %d", now, err, after)
		}
	})
}
