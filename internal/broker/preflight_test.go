package broker_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// openLimited opens a fleet on a server with these settings and account limits.
func openLimited(t *testing.T, settings, limits string) (*server.Server, *broker.JetStream, error) {
	t.Helper()
	opts := &server.Options{NoSigs: true, NoLog: true}
	err := opts.ProcessConfigString(fmt.Sprintf("listen: \"127.0.0.1:-1\"\njetstream: {store_dir: %q}\n%s\n"+
		"accounts: {FLEET: {jetstream: {%s}, users: [{user: node, password: secret}]}}\nno_auth_user: node", t.TempDir(), settings, limits))
	if err != nil {
		t.Fatal(err)
	}
	ns, err := server.NewServer(opts)
	if err != nil {
		t.Fatal(err)
	}
	ns.Start()
	t.Cleanup(ns.Shutdown)
	if !ns.ReadyForConnections(time.Minute) {
		t.Fatal("the server did not start")
	}
	conn, err := broker.Connect(t.Context(), broker.ConnectConfig{Name: "a", URLs: []string{ns.ClientURL()}})
	if err != nil {
		t.Fatal(err)
	}
	store, err := broker.Open(t.Context(), conn, broker.Config{Prefix: "acme", Replicas: 1, LeaseTTL: time.Minute})
	if err == nil {
		t.Cleanup(func() { store.Close() })
	}
	return ns, store, err
}

func TestUnfitServerIsLeftUntouched(t *testing.T) {
	ns, _, err := openLimited(t, "max_payload: 256KB", "max_consumers: 100, max_streams: 3, max_bytes_required: true")
	for _, want := range []string{"max_payload is 262144", "max_consumers is 100", "max_streams is 3", "max_bytes_required"} {
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if info, err := ns.Jsz(nil); err != nil || info.Streams != 0 {
		t.Errorf("got %+v, %v; want no streams", info, err)
	}
	for version, want := range map[string]bool{"2.9.10": true, "2.14.9": true, "2.15.0-RC.1": false, "3.0.0": false, "": false} {
		if got := broker.VersionBelow(version, 2, 15); got != want {
			t.Errorf("%q is below 2.15: got %v", version, got)
		}
	}
}

func TestFullAccountIsNoRoom(t *testing.T) {
	_, store, err := openLimited(t, "", "max_file: 256KB")
	for i := 0; err == nil && i < 10; i++ {
		_, err = broker.NewLog(store).Append(t.Context(), events.StreamMail, events.Write{Subject: "acme.agent.a.inbox", Data: make([]byte, 100<<10)})
	}
	if !errors.Is(err, events.ErrBusy) || !strings.Contains(err.Error(), "raise its max_file") {
		t.Errorf("got %v, want ErrBusy with advice", err)
	}
}
