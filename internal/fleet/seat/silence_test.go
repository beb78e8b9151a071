package seat_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
)

// TestMuteFromTheFirstSeat proves that a node knows of a peer whose seats answer no questions before its own
// first seat comes up: the first turn may ask one.
func TestMuteFromTheFirstSeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		old := f.Start(seattest.Config{ID: "old"}) // which does not say that its seats answer
		f.Until(func() bool { return old.Host.Ready() == nil })
		f.Roster(events.RosterSeat{Handle: "dev", Node: "a"})
		mute := make(chan string, 1)
		f.Start(seattest.Config{ID: "a", Parts: func(a *seattest.Node) []component.Part {
			return []component.Part{seattest.Part{Called: "turns", OnUp: func(context.Context, component.Held) error {
				mute <- a.Host.Mute()
				return nil
			}}}
		}})
		if node := <-mute; node != "old" {
			t.Errorf("when its first seat comes up, it knows of %q, want old", node)
		}
	})
}
