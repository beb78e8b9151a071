package broker_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// TestWakesAfterABrokenConnection: who subscribed is told that wake-ups may have been lost, and hears the
// next one.
func TestWakesAfterABrokenConnection(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	store := b.Store(0)
	woken := make(chan uint64, 10)
	stop, err := store.Subscribe(t.Context(), "crewlet.wake.ada.inbox", func(w events.Wake) { woken <- w.Seq })
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	if err := broker.Break(store); err != nil {
		t.Fatal(err)
	}
	if seq := <-woken; seq != 0 {
		t.Errorf("woken by %d after the connection broke, want 0", seq)
	}
	want := mustAppend(t, store.Stream(events.StreamMail), write("crewlet.agent.ada.inbox", "", nil))
	if seq := <-woken; seq != want {
		t.Errorf("woken by %d, want %d", seq, want)
	}
}
