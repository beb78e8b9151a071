package broker_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// TestOnlyNodesTellOfAnEnd: a witness learns whether a node has its secret, and a sender of mail reaches no node.
func TestOnlyNodesTellOfAnEnd(t *testing.T) {
	t.Parallel()
	brokers := natstest.R1(t)
	store := brokers.Store(0)
	tell := func(ctx context.Context, url, secret string) error {
		return broker.TellEnd(ctx, broker.ConnectConfig{URLs: []string{url}, Prefix: natstest.Prefix}, secret)
	}
	node := brokers.Server(0).NodeURL()
	if tell(t.Context(), node, "unheard") == nil {
		t.Error("a secret counts as delivered, although no node listens")
	}

	heard := make(chan string, 8)
	var hearing sync.WaitGroup
	t.Cleanup(hearing.Wait)
	hearing.Go(func() {
		if err := store.HearEnds(t.Context(), func(secret string) { heard <- secret }); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
	poll.UntilNil(t, time.Minute, 10*time.Millisecond, "the node listens", func() error { return tell(t.Context(), node, "true") })

	briefly, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond) // a refused request gets no answer
	defer cancel()
	if tell(briefly, brokers.Server(0).ClientURL(), "of a sender") == nil {
		t.Error("a node has answered a sender")
	}
	if err := tell(t.Context(), node, "last"); err != nil {
		t.Fatal(err)
	}
	for secret := <-heard; secret != "last"; secret = <-heard {
		if secret != "true" {
			t.Errorf("the node has heard %q", secret)
		}
	}
}

// A client whose server hangs up tries the addresses that it has advertised, and would give them the credentials.
func TestAWitnessDialsOnlyTheAddressesThatItWasGiven(t *testing.T) {
	t.Parallel()
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	listen := func() net.Listener {
		l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })

		return l
	}
	given, advertised := listen(), listen()

	running.Go(func() {
		if conn, err := advertised.Accept(); err == nil {
			t.Error("the witness has dialled an advertised address")
			_ = conn.Close()
		}
	})

	running.Go(func() {
		defer func() { _ = given.Close() }()
		_ = broker.TellEnd(t.Context(), broker.ConnectConfig{URLs: []string{"nats://" + given.Addr().String()}}, "secret") // it tries until the test ends
	})

	accept := func() net.Conn {
		conn, err := given.Accept()
		if err != nil {
			t.Fatal("the witness has given up: ", err)
		}

		return conn
	}

	first := accept()
	_, _ = fmt.Fprintf(first, `INFO {"proto":1,"connect_urls":[%q]}`+"\r\n", advertised.Addr())
	_, _ = first.Read(make([]byte, 1)) // the witness has read that
	_ = first.Close()
	_ = accept().Close() // it has tried all others by now
}
