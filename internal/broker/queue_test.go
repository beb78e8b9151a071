package broker_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// TestFewWritesAreSentAtATime proves that a single server has a few writes of a stream at a time, that writes
// which are never answered delay the others only for a moment, and that a write whose context ends is not sent.
func TestFewWritesAreSentAtATime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		enter := broker.Queue(1)
		answered := make(chan struct{})
		var sent atomic.Int64
		write := func() {
			leave, err := enter(t.Context())
			if err != nil {
				t.Error(err)
				return
			}
			sent.Add(1)
			<-answered
			leave()
		}
		for range broker.MaxSent + 2 {
			go write()
		}
		synctest.Wait()
		if n := sent.Load(); n != broker.MaxSent {
			t.Fatalf("%d writes were sent at once, want %d", n, broker.MaxSent)
		}
		ctx, cancel := context.WithCancel(t.Context())
		cancel()
		if _, err := enter(ctx); !errors.Is(err, events.ErrUnavailable) {
			t.Errorf("a write that ended while it waited: %v, want that it was not sent", err)
		}
		answered <- struct{}{}
		synctest.Wait()
		if n := sent.Load(); n != broker.MaxSent+1 {
			t.Errorf("%d writes were sent after one answer, want one more", n)
		}
		time.Sleep(time.Second) // nothing is answered
		if n := sent.Load(); n != broker.MaxSent+2 {
			t.Errorf("%d writes were sent; the last waits for answers that do not come", n)
		}
		close(answered)
	})
}

// TestWritesToSeveralServersDoNotWait proves that several servers get all writes at once: they flush them together.
func TestWritesToSeveralServersDoNotWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		enter, began := broker.Queue(3), time.Now()
		for range 100 {
			if _, err := enter(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
		if waited := time.Since(began); waited > 0 {
			t.Errorf("the writes waited for %v", waited)
		}
	})
}

// TestFullQueueIsBusy: strangers can fill the queue of MAIL, and a node's write that finds
// no place there is tried again. It was taken for a refusal for good.
func TestFullQueueIsBusy(t *testing.T) {
	if err := broker.WriteError(int(natsserver.JSStreamTooManyRequests)); !errors.Is(err, events.ErrBusy) {
		t.Errorf("got %v, want %v", err, events.ErrBusy)
	}
}
