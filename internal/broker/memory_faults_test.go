package broker_test

import (
	"context"
	"testing"
	"testing/synctest"

	"github.com/seat-tenure/tenure/events"
)

// TestDeafFollower proves that a follower of FLEET misses nothing by having heard nothing
// for a while.
func TestDeafFollower(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn := inMemory(t)
		deaf := conn.Peer()
		heard := make(chan uint64, 10)
		ctx, cancel := context.WithCancelCause(t.Context())
		done := make(chan error)
		go func() {
			done <- deaf.Stream(events.StreamFleet).Follow(ctx, 1, nil, func(batch []events.Message, _ bool) error {
				for _, msg := range batch {
					heard <- msg.Seq
				}
				return nil
			})
		}()
		for _, on := range []bool{false, true, true} {
			deaf.Faults.Deafen(on)
			mustAppend(t, conn.Stream(events.StreamFleet), write("crewlet.fleet.host.ada", "", nil))
			synctest.Wait()
		}
		if len(heard) != 1 {
			t.Errorf("heard %d events, and was deaf from the second on", len(heard))
		}
		deaf.Faults.Deafen(false)
		for want := range uint64(3) {
			if got := <-heard; got != want+1 {
				t.Errorf("heard %d, want %d", got, want+1)
			}
		}
		cancel(errEnough)
		wantErr(t, "Follow", <-done, errEnough)
	})
}
