package node_test

import (
	"errors"
	"fmt"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
	"github.com/seat-tenure/tenure/projections"
)

// TestPausesReadAgain proves that a read model that is made anew while the node
// runs, and so reads old pauses again, stops no turn and holds no seat by them:
// a stopped turn's mail is settled, so it would be lost (F4, H3).
func TestPausesReadAgain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{n}, 1)
		handle := fleettest.SeatName(0)
		epoch, err := n.Host().MayStart(handle)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := n.Shell().Pause(t.Context(), handle, true, "a look", "ops@acme.example"); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, 10*time.Second, "the pause stops turns", func() bool { return n.Host().Fence(handle, epoch) != nil })
		if _, err := n.Shell().Resume(t.Context(), handle, "seen", "ops@acme.example"); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, 10*time.Second, "the pause is over", func() bool {
			var over bool
			err := n.Views.View(func(r projections.View) error {
				s, _, err := r.Seat(handle)
				over = s.Paused == nil
				return err
			})
			return err == nil && over && n.Host().Fence(handle, epoch) == nil
		})

		all := n.history(t, events.StreamFleet)
		pauses := 0
		for _, r := range all {
			if _, is := r.Event.(events.SeatPaused); is { // as far as the copy has come
				pauses++
				n.TellAgain(all[len(all)-1].Seq, r)
			}
		}
		if pauses != 1 {
			t.Fatalf("the history has %d pauses, want 1", pauses)
		}
		if err := n.Host().Fence(handle, epoch); err != nil {
			t.Errorf("a pause that is over stopped the seat's turns: %v", err)
		}
		if err := post(t.Context(), n.Shell(), handle, "after"); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, 10*time.Second, "mail is worked on", func() bool {
			done, ok, err := n.Shell().Completed(t.Context(), handle, "after")
			return err == nil && ok && done.Outcome == events.OutcomeDone
		})
	})
}

// TestFullDiskHearsPauses proves that a node whose views have no room on their disk still hears what
// people do to its seats, and is not told again of what came before.
func TestFullDiskHearsPauses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{n}, 1)
		all := n.history(t, events.StreamFleet)
		var told [2]uint64
		var err error
		followed := make(chan struct{})
		go func() {
			defer close(followed)
			told, err = n.FollowFull(t.Context(), all[len(all)-1].Seq+1)
		}()
		synctest.Wait() // it listens
		paused, failed := n.Shell().Pause(t.Context(), fleettest.SeatName(0), true, "a look", "ops@acme.example")
		if failed != nil {
			t.Fatal(failed)
		}
		<-followed
		if told[0] != 0 || told[1] < paused || !errors.Is(err, badgerstore.ErrFull) {
			t.Errorf("the node was told up to %v of a pause at %d, and the view got %v", told, paused, err)
		}
	})
}

// TestViewKnowsHowFarItIsBehind proves that a view is told how many events are still to come, by a real broker.
func TestViewKnowsHowFarItIsBehind(t *testing.T) {
	t.Parallel()
	const n, ahead = 700, 700 - broker.MaxFollow
	b := natstest.R1(t)
	node := hostNode(t, hostedConfig(t, "a", b.Server(0).NodeURL()), fleettest.Echoes(1, ""))
	var pauses []events.Write
	for i := range n {
		w, err := events.Encode(node.Store.Subjects(), events.Meta{ID: fmt.Sprint(i), Command: fmt.Sprint(i), Source: "b:0000000b", Time: time.Now()},
			events.SeatPaused{Handle: "gone", By: "ops", Reason: "test"})
		if err != nil {
			t.Fatal(err)
		}
		pauses = append(pauses, w)
	}
	if _, err := b.Store(0).Stream(events.StreamFleet).AppendBatch(t.Context(), pauses); err != nil {
		t.Fatal(err)
	}
	pending, err := node.Pending(t.Context())
	if !errors.Is(err, io.EOF) || len(pending) < 2 || pending[0] < ahead || pending[len(pending)-1] > 0 {
		t.Errorf("%v events were pending behind the batches, %v; want at least %d behind the first, and 0 behind the last", pending, err, ahead)
	}
}

// TestOlderNodeHearsPauses proves that a node goes on hearing what people do to its seats, and which company
// they apply, after an event that only a newer build can read, as in a rolling upgrade.
func TestOlderNodeHearsPauses(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		n := boot(t, newFleet(t), "a", fleettest.Echoes(1, ""), nil)
		awaitShares(t, 30*time.Second, []*hosted{n}, 1)
		appendUnknown(t, n.Store)
		fleettest.Eventually(t, time.Minute, "its view is out of service", func() bool { return len(n.NotReady()) > 0 })
		handle := fleettest.SeatName(0)
		epoch, err := n.Host().MayStart(handle)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := n.Shell().Pause(t.Context(), handle, true, "a look", "ops@acme.example"); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, time.Minute, "the pause stops turns", func() bool { return n.Host().Fence(handle, epoch) != nil })
		if _, err := n.Shell().Resume(t.Context(), handle, "seen", "ops@acme.example"); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, time.Minute, "the pause is over", func() bool { return n.Host().Fence(handle, epoch) == nil })
		_, next, err := roster.Pack("company.yaml", fleettest.Echoes(2, ""))
		if err != nil {
			t.Fatal(err)
		}
		if _, err := n.Shell().Apply(t.Context(), next); err != nil {
			t.Fatal(err)
		}
		fleettest.Eventually(t, time.Minute, "it has the new company", func() bool {
			c, _ := n.Deps().Company.Company()
			return len(c.Roster()) == 2
		})
	})
}
