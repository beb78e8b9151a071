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

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/broker/natstest"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/check/poll"
	"github.com/seat-tenure/tenure/internal/support/retry"
)

// lose has a server drop the requests under a subject that ends in ">", until the test ends.
func lose(t *testing.T, s *broker.Server, subject string) {
	t.Helper()
	hear(t, dial(t, s.NodeURL()), "lost.>")
	restore, err := s.Redirect(subject, "lost.>")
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
	s := b.Store(0).Stream(events.StreamCursor)
	lose(t, b.Server(0), "$JS.API.CONSUMER.INFO.>")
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
