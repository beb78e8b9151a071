package broker_test

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// stalling reads from a connection until stalled is closed, and then nothing until it is closed itself.
type stalling struct {
	net.Conn
	stalled, over <-chan struct{}
}

func (s stalling) Read(p []byte) (int, error) {
	select {
	case <-s.stalled:
		<-s.over
		return 0, net.ErrClosed
	default:
		return s.Conn.Read(p)
	}
}

// relay passes connections on to a server. between chooses, for each of them, what is read of either end.
func relay(t *testing.T, server string, between func(client, up net.Conn) (fromClient, fromServer io.Reader)) (addr string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			client, err := l.Accept()
			if err != nil {
				return
			}
			up, err := net.Dial("tcp", server)
			if err != nil {
				_ = client.Close()
				continue
			}
			fromClient, fromServer := between(client, up)
			running.Go(func() { _, _ = io.Copy(up, fromClient); _ = up.Close() })
			running.Go(func() { _, _ = io.Copy(client, fromServer); _ = client.Close() })
		}
	})
	t.Cleanup(func() { _ = l.Close(); running.Wait() })
	return l.Addr().String()
}

// TestBrokerThatReadsNothing proves that a connection is given up on which nothing can be written, long
// before the client's own minute: until then no call on it returns.
func TestBrokerThatReadsNothing(t *testing.T) {
	t.Parallel()
	s := natstest.R1(t).Server(0)
	at := strings.TrimPrefix(s.ClientURL(), "nats://")
	// After stalled the relay reads nothing more from the first connection, and leaves it open, as a
	// network does that loses every packet.
	stalled, over, first := make(chan struct{}), make(chan struct{}), true
	addr := relay(t, at, func(client, up net.Conn) (io.Reader, io.Reader) {
		if !first {
			return client, up
		}
		first = false
		return stalling{client, stalled, over}, up
	})
	t.Cleanup(func() { close(over) })
	store := open(t, broker.ConnectConfig{Name: "n1", URLs: []string{strings.Replace(s.NodeURL(), at, addr, 1)}})
	fleet := store.Stream(events.StreamFleet)
	close(stalled)
	began := time.Now()
	large := make([]events.Write, 20) // more than the system keeps for a connection
	for i := range large {
		large[i] = write(grammar.Host("ada"), strings.Repeat("x", 1_000_000), nil)
	}
	if _, err := fleet.AppendBatch(t.Context(), large); err == nil {
		t.Fatal("a batch was stored by a broker that reads nothing")
	}
	answered(t, func() error {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := fleet.Last(ctx, grammar.Host("ada"))
		if errors.Is(err, events.ErrNotFound) { // nothing was stored
			return nil
		}
		return err
	})
	if took := time.Since(began); took > 50*time.Second || !store.Connected() {
		t.Errorf("the connection was back after %v", took)
	}
}
