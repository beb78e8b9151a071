package broker_test

import (
	"context"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/internal/broker"
)

// If the servers refuse to create streams until time is up, as they do while one of them is
// missing at a fleet's first start, the error says both.
func TestOpenRefusedUntilTimeIsUp(t *testing.T) {
	s, err := server.NewServer(&server.Options{Host: "127.0.0.1", Port: server.RANDOM_PORT, NoLog: true, NoSigs: true})
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(func() { s.Shutdown(); s.WaitForShutdown() })
	if !s.ReadyForConnections(enough) {
		t.Fatal("the server takes no connections")
	}
	cluster := dial(t, s.ClientURL())
	refuse := func(m *nats.Msg) {
		_ = m.Respond([]byte(`{"error":{"code":400,"err_code":10005,"description":"no suitable peers for placement"}}`))
	}
	if _, err := cluster.Subscribe("$JS.API.>", refuse); err != nil {
		t.Fatal(err)
	}
	if err := cluster.Flush(); err != nil {
		t.Fatal(err)
	}
	conn, err := broker.Connect(t.Context(), broker.ConnectConfig{Name: "n1", URLs: []string{s.ClientURL()}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err = broker.Open(ctx, conn, broker.Config{Prefix: "crewlet", Replicas: 3, LeaseTTL: time.Minute})
	wantErr(t, "Open", err, context.DeadlineExceeded)
}
