package broker_test

import (
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/server"
)

func inProcess(t *testing.T, s *server.Server) *broker.JetStream {
	t.Helper()
	return open(t, broker.ConnectConfig{Name: "n1", Server: s})
}

func open(t *testing.T, cfg broker.ConnectConfig) *broker.JetStream {
	t.Helper()
	conn, err := broker.Connect(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	store, err := broker.Open(t.Context(), conn, broker.Config{Prefix: "crewlet", Replicas: 1, LeaseTTL: 45 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	return store
}

// dial connects as the user of the URL, until the test ends.
func dial(t *testing.T, url string, opts ...nats.Option) *nats.Conn {
	t.Helper()
	nc, err := nats.Connect(url, append(opts, nats.ErrorHandler(func(*nats.Conn, *nats.Subscription, error) {}))...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	return nc
}

func hear(t *testing.T, nc *nats.Conn, subject string) *nats.Subscription {
	t.Helper()
	sub, err := nc.SubscribeSync(subject)
	if err == nil {
		err = nc.Flush()
	}
	if err != nil {
		t.Fatal(err)
	}
	return sub
}

// heard returns what came until now. Everything that the server sent before is there
// once it has answered a ping.
func heard(t *testing.T, nc *nats.Conn, sub *nats.Subscription) (subjects []string) {
	t.Helper()
	if err := nc.Flush(); err != nil {
		t.Fatal(err)
	}
	for n, _, _ := sub.Pending(); n > 0; n-- {
		m, err := sub.NextMsg(enough)
		if err != nil {
			t.Fatal(err)
		}
		subjects = append(subjects, m.Subject)
	}
	return subjects
}
