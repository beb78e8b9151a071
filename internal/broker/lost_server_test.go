package broker_test

import (
	"bufio"
	"context"
	"io"
	"log/slog"
	"net"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// lose has server i drop the requests under a subject that ends in ">", until the test ends.
func lose(t *testing.T, b *natstest.Brokers, i int, subject string) {
	t.Helper()
	hear(t, dial(t, b.Server(i).NodeURL()), "lost.>")
	restore, err := b.Redirect(i, subject, "lost.>")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(restore)
}

// TestFollowLeavesConsumerThatFailsAProbe proves that a reader which lacks a message probes its consumer,
// and replaces one that does not answer. Heartbeats go on here, so silence cannot be the cause.
func TestFollowLeavesConsumerThatFailsAProbe(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	store := b.Store(0)
	broker.StayRemote(store) // or the search for a local consumer would delete some too
	s := store.Stream(events.StreamCursor)
	lose(t, b, 0, "$JS.API.CONSUMER.INFO.>")
	nc := dial(t, b.Server(0).NodeURL())
	deletions := hear(t, nc, "$JS.API.CONSUMER.DELETE.>")
	ctx, cancel := context.WithTimeout(t.Context(), enough)
	defer cancel()
	var told []bool
	err := s.Follow(ctx, 1, []string{grammar.Cursor("ada", events.Inbox)}, func(_ []events.Message, level bool) error {
		if len(told) == 0 && !level { // it has yet to pass the stream's markers
			return nil
		}
		told = append(told, level)
		switch len(told) {
		case 1:
			heard(t, nc, deletions) // of consumers that took too long to make
			mustAppend(t, s, write(grammar.Cursor("bob", events.Inbox), "", nil))
		case 2:
			if deleted := heard(t, nc, deletions); level || len(deleted) > 0 {
				t.Errorf("told %v after the deletions %q, want false before any", level, deleted)
			}
		case 3:
			return errEnough
		}
		return nil
	})
	wantErr(t, "Follow", err, errEnough)
	for i := range 2 {
		if _, err := deletions.NextMsg(enough); err != nil {
			t.Fatalf("consumer %d was not deleted: %v", i+1, err)
		}
	}
}

// TestReadersMoveToTheirOwnServer proves that they miss and repeat nothing on the way.
func TestReadersMoveToTheirOwnServer(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	s := b.Store(0).Stream(events.StreamFleet)
	ctx, cancel := context.WithCancel(t.Context())
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()

	var positions [6]atomic.Uint64
	for i := range positions {
		reading.Go(func() {
			_ = s.Follow(ctx, 1, nil, func(batch []events.Message, _ bool) error {
				for _, m := range batch {
					if before := positions[i].Swap(m.Seq); m.Seq != before+1 {
						t.Errorf("reader %d got %d after %d", i, m.Seq, before)
					}
				}
				return nil
			})
		})
	}

	poll.Until(t, enough, 10*time.Millisecond, "all consumers are on the readers' server", func() bool {
		mustAppend(t, s, write(grammar.Host("ada"), "", nil))
		return b.ConsumersOn(0) == len(positions) && b.ConsumersOn(1)+b.ConsumersOn(2) == 0
	})

	last := mustAppend(t, s, write(grammar.Host("ada"), "", nil))
	for i := range positions {
		poll.Until(t, enough, 10*time.Millisecond, "the reader has all", func() bool { return positions[i].Load() == last })
	}
}

func TestADirectGetIsRepeatedSoonOnlyAtAQuickBroker(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct{ got, want time.Duration }{
		"unknown":         {broker.HedgeDelay(0), 100 * ms},
		"quick":           {broker.HedgeDelay(0, ms), 100 * ms},
		"silent":          {broker.HedgeDelay(7, ms), time.Second},
		"one slow answer": {broker.HedgeDelay(0, ms, 200*ms), 600 * ms},
		"very slow":       {broker.HedgeDelay(0, time.Minute, 50*ms), time.Second},
		"quick again":     {broker.HedgeDelay(0, time.Minute, ms), 100 * ms},
	} {
		if c.got != c.want {
			t.Errorf("%s: %v, want %v", name, c.got, c.want)
		}
	}
}

// TestClientLeavesFrozenServer proves that a read without an answer makes a client ping its server, and
// change to another if that is silent too.
func TestClientLeavesFrozenServer(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	b.Store(0)
	var frozen atomic.Bool
	thaw := make(chan struct{})
	at := strings.TrimPrefix(b.Server(0).ClientURL(), "nats://")
	addr := relay(t, at, func(client, up net.Conn) (io.Reader, io.Reader) {
		return client, &altered{from: bufio.NewReader(up), alter: func([]byte) {
			if frozen.Load() {
				<-thaw
			}
		}}
	})
	t.Cleanup(func() { close(thaw) })
	logged := newNames()
	conn, err := broker.Connect(t.Context(), broker.ConnectConfig{
		Name: "a", URLs: []string{strings.Replace(b.Server(0).NodeURL(), at, addr, 1)}, Prefix: natstest.Prefix, Log: slog.New(logged),
	})
	if err != nil {
		t.Fatal(err)
	}
	store, err := broker.Open(t.Context(), conn, b.Config())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	frozen.Store(true)
	poll.Until(t, enough, 10*time.Millisecond, "another server answers", func() bool {
		_, err := store.Stream(events.StreamFleet).Info(t.Context())
		return err == nil
	})
	logged.mu.Lock()
	defer logged.mu.Unlock()
	if logged.counts["broker_silent"] == 0 {
		t.Errorf("the client left its server for another reason: %v", logged.counts)
	}
}

// TestBusyConnectionIsNotFrozen proves that a client stays with a server from which messages come,
// however late it answers pings.
func TestBusyConnectionIsNotFrozen(t *testing.T) {
	t.Parallel()
	s := natstest.R1(t).Server(0)
	var deaf atomic.Bool
	at := strings.TrimPrefix(s.ClientURL(), "nats://")
	addr := relay(t, at, func(client, up net.Conn) (io.Reader, io.Reader) {
		return client, &altered{from: bufio.NewReader(up), alter: func(line []byte) {
			if deaf.Load() && string(line) == "PONG\r\n" {
				copy(line, "PING")
			}
		}}
	})
	store := open(t, broker.ConnectConfig{Name: "a", URLs: []string{strings.Replace(s.NodeURL(), at, addr, 1)}})
	deaf.Store(true)
	ctx, cancel := context.WithCancel(t.Context())
	var reading sync.WaitGroup
	defer reading.Wait()
	defer cancel()
	reading.Go(func() {
		for retry.Sleep(ctx, 10*time.Millisecond) {
			_, _ = store.Stream(events.StreamFleet).Info(ctx)
		}
	})
	if broker.Frozen(store) {
		t.Error("a server that answers reads counts as frozen")
	}
}
