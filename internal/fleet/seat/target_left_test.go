package seat_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/sagas"
)

// longTurns are inboxes whose turns in flight end when it is closed.
type longTurns chan struct{}

// Quiesce implements handoff.Gates.
func (b longTurns) Quiesce(ctx context.Context, _, _ string) error {
	select {
	case <-b:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Busy implements seat.Gates.
func (longTurns) Busy(string) bool { return true }

// Lift implements handoff.Gates.
func (longTurns) Lift(string, func(sagas.Holds) sagas.Holds) {}

// TestTargetLeavesDuringTheTurn: while a seat that is to move waits for its turn in flight, the target is
// cordoned, stopped or killed, or a revision excludes it. The seat goes on where it is, and nothing of it is taken down
// (docs/design/leases.md).
func TestTargetLeavesDuringTheTurn(t *testing.T) {
	for name, leave := range map[string]func(t *testing.T, f *seattest.Fleet, b *seattest.Node){
		"cordoned": func(t *testing.T, _ *seattest.Fleet, b *seattest.Node) {
			if err := b.Host.Cordon(t.Context(), true); err != nil {
				t.Error(err)
			}
		},
		"stopped": func(_ *testing.T, _ *seattest.Fleet, b *seattest.Node) { b.Stop() },
		"killed, and started again": func(_ *testing.T, f *seattest.Fleet, b *seattest.Node) {
			b.Kill()
			again := f.Start(seattest.Config{ID: "b"})
			f.Until(func() bool { return again.Host.Ready() == nil })
		},
		"killed": func(_ *testing.T, f *seattest.Fleet, b *seattest.Node) { b.Kill(); f.Advance(2 * ttl) },
		"excluded by a revision": func(t *testing.T, f *seattest.Fleet, b *seattest.Node) {
			f.Roster(events.RosterSeat{Handle: "dev", Node: "a"})
			f.Advance(time.Second)
			b.Host.Applied(t.Context(), 2)
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, turn := seattest.New(t, ttl), make(longTurns)
				f.Seats("dev")
				a := f.Start(seattest.Config{ID: "a", Gates: turn})
				holds(f, []*seattest.Node{a}, 1)
				b := f.Start(seattest.Config{ID: "b"})
				f.Until(func() bool { return b.Host.Ready() == nil })
				if _, _, err := a.Host.Move(t.Context(), "dev", 0, "b", "ops@acme.example"); err != nil {
					t.Fatal(err)
				}
				f.Until(func() bool { count, _ := handoffs(f); return count["handoff-warmed"] > 0 })
				f.Advance(10 * time.Second) // the target has nothing more to do
				leave(t, f, b)
				f.Advance(time.Second)
				close(turn)
				f.Advance(time.Minute)
				count, _ := handoffs(f)
				if count["handoff-quiesced"] > 0 || count["handoff-declined"]+count["handoff-abandoned"] != 1 {
					t.Errorf("the handoff went on after its target had left: %v", count)
				}
				if owner, epoch := standing(t, f, "dev"); owner != a.Self || epoch != 1 || !admitted(a, "dev") {
					t.Errorf("the seat is held by %s at epoch %d", owner, epoch)
				}
			})
		})
	}
}
