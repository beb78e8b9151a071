package broker_test

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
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

// A broker that is not there is told within the caller's time, without its
// password.
func TestConnectNobodyThere(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
	defer cancel()
	var log bytes.Buffer
	_, err := broker.Connect(ctx, broker.ConnectConfig{
		Name: "n1", URLs: []string{"nats://node:hidden@127.0.0.1:1"}, Log: slog.New(slog.NewTextHandler(&log, nil)),
	})
	if !errors.Is(err, events.ErrUnavailable) || strings.Contains(err.Error(), "hidden") || !strings.Contains(err.Error(), "127.0.0.1:1") {
		t.Errorf("got %v", err)
	}
	if said := log.String(); strings.Count(said, "msg=broker_unreachable at=nats://127.0.0.1:1 ") != 1 || strings.Contains(said, "hidden") {
		t.Errorf("while it tries it logs %q", said)
	}
}

// A stream with other settings is reported by field, and neither used nor
// changed.
func TestOpenMismatch(t *testing.T) {
	b := natstest.R1(t)
	b.Store(0)
	nc := dial(t, b.Server(0).NodeURL())
	js, err := jetstream.New(nc)
	if err != nil {
		t.Fatal(err)
	}
	stream, err := js.Stream(t.Context(), "CREWLET_FLEET")
	if err != nil {
		t.Fatal(err)
	}
	changed := stream.CachedInfo().Config
	changed.AllowRollup, changed.DenyDelete = true, true
	changed.AllowDirect = false
	if _, err := js.UpdateStream(t.Context(), changed); err != nil {
		t.Fatal(err)
	}
	_, err = broker.Open(t.Context(), b.Conn(0), b.Config())
	var mismatch *broker.MismatchError
	if !errors.As(err, &mismatch) || mismatch.Stream != "CREWLET_FLEET" || mismatch.Field != "allow_rollup_hdrs" || mismatch.Have != "true" || mismatch.Want != "false" {
		t.Fatalf("got %v", err)
	}
	if !strings.Contains(err.Error(), "allow_direct is false, needed is true") {
		t.Errorf("it leaves a difference out: %v", err)
	}
	if stream, err = js.Stream(t.Context(), "CREWLET_FLEET"); err != nil || !stream.CachedInfo().Config.AllowRollup {
		t.Errorf("it was changed: %+v, %v", stream.CachedInfo().Config, err)
	}
	// More copies than there are servers: a refusal, not a wait.
	start, cfg := time.Now(), b.Config()
	cfg.Prefix, cfg.Replicas = "other", 3
	if _, err := broker.Open(t.Context(), b.Conn(0), cfg); err == nil || !strings.HasPrefix(err.Error(), "the broker is a single server and cannot keep 3 copies") || time.Since(start) > 30*time.Second {
		t.Errorf("three replicas on one server: %v after %v", err, time.Since(start))
	}
}
