package server_test

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

func single(t *testing.T, listen string) *server.Server {
	t.Helper()
	s, err := server.Start(t.Context(), server.Config{
		Name: "n1", StoreDir: filepath.Join(t.TempDir(), "jetstream"), Prefix: "crewlet", Listen: listen,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Shutdown)
	return s
}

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

// A server that listens nowhere serves the node it lives in.
func TestServerWithoutListener(t *testing.T) {
	s := single(t, "")
	if url := s.ClientURL(); url != "" {
		t.Errorf("listens on %s", url)
	}
	store := inProcess(t, s)
	mustAppend(t, store.Stream(events.StreamFleet), write("crewlet.fleet.company", "{}", nil))
}

// A port in use is told in one sentence, at once, and nothing is left running.
func TestServerPortInUse(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	start := time.Now()
	_, err = server.Start(t.Context(), server.Config{Name: "n1", StoreDir: t.TempDir(), Prefix: "crewlet", Listen: l.Addr().String()})
	if err == nil || !strings.Contains(err.Error(), l.Addr().String()) || !strings.Contains(err.Error(), "another process uses the port") {
		t.Errorf("got %v", err)
	}
	if took := time.Since(start); took > 15*time.Second {
		t.Errorf("told after %v", took)
	}
	_, err = server.Start(t.Context(), server.Config{
		Name: "n1", StoreDir: t.TempDir(), Prefix: "crewlet",
		Cluster: &server.ClusterConfig{Name: "acme", Listen: l.Addr().String(), Routes: []string{"nats-route://127.0.0.1:1"}},
	})
	if err == nil || !strings.Contains(err.Error(), "another process uses the port") {
		t.Errorf("cluster port: got %v", err)
	}
}

// Impossible settings are named before anything starts.
func TestServerConfigRefused(t *testing.T) {
	good := server.Config{Name: "n1", StoreDir: t.TempDir(), Prefix: "crewlet"}
	for want, change := range map[string]func(*server.Config){
		"needs a name":          func(c *server.Config) { c.Name = "" },
		"stream.listen":         func(c *server.Config) { c.Listen = "4222" },
		"is not a port":         func(c *server.Config) { c.Listen = "127.0.0.1:http" },
		"stream.cluster.listen": func(c *server.Config) { c.Cluster = &server.ClusterConfig{Name: "acme"} },
		"name the other servers": func(c *server.Config) {
			c.Cluster = &server.ClusterConfig{Name: "acme", Listen: "127.0.0.1:6222"}
		},
	} {
		c := good
		change(&c)
		if _, err := server.Start(t.Context(), c); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want it to say %q", err, want)
		}
	}
}

// A client of the listener sends mail and gets its receipt; leases, cursors, markers, the
// streams' administration and other clients' answers are closed to it (local
// coordination).
func TestLoopbackClientSendsMailOnly(t *testing.T) {
	s := single(t, "127.0.0.1:0")
	sendersMayNothingElse(t, s.ClientURL(), inProcess(t, s))
}

// sendersMayNothingElse holds of every broker that lets strangers send mail, at url.
func sendersMayNothingElse(t *testing.T, url string, store *broker.JetStream) {
	t.Helper()
	denied := make(chan error, 100)
	nc, err := nats.Connect(url, nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { denied <- err }))
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	if _, err := nc.Request("crewlet.agent.ada.inbox", []byte("hello"), 5*time.Second); err != nil {
		t.Errorf("mail: %v", err)
	}
	if m, err := store.Stream(events.StreamMail).Last(t.Context(), "crewlet.agent.ada.inbox"); err != nil || string(m.Data) != "hello" {
		t.Errorf("stored %q, %v", m.Data, err)
	}
	for _, subject := range []string{
		"crewlet.fleet.lease.seat.ada.tenure", "crewlet.fleet.host.ada", "crewlet.cursor.ada.inbox", "crewlet.work.ada.1",
		"crewlet.agent._log", "crewlet.agent.ada.control", "$JS.API.STREAM.PURGE.CREWLET_FLEET", "$JS.API.STREAM.DELETE.CREWLET_MAIL", "$JS.API.STREAM.MSG.GET.CREWLET_FLEET",
	} {
		if err := nc.Publish(subject, nil); err != nil {
			t.Fatal(err)
		}
		if err := nc.Flush(); err != nil {
			t.Fatal(err)
		}
		select {
		case err := <-denied:
			if !errors.Is(err, nats.ErrPermissionViolation) || !strings.Contains(err.Error(), subject) {
				t.Errorf("%s: %v", subject, err)
			}
		case <-time.After(10 * time.Second):
			t.Errorf("%s: may be published to", subject)
		}
	}
	if _, err := nc.SubscribeSync("_NODE.>"); err != nil {
		t.Fatal(err)
	}
	select {
	case <-denied:
	case <-time.After(10 * time.Second):
		t.Error("may listen to the node's answers")
	}
	for _, st := range []events.Stream{events.StreamFleet, events.StreamCursor, events.StreamWork} {
		if info, err := store.Stream(st).Info(t.Context()); err != nil || info.Last != 0 {
			t.Errorf("%s: %+v, %v", st, info, err)
		}
	}
}

// Streams outlive their server; a client finds them again by itself, and what
// it asks meanwhile fails instead of waiting somewhere.
func TestServerRestartKeepsStreams(t *testing.T) {
	b := natstest.R1(t)
	store := b.Store(0)
	s := store.Stream(events.StreamFleet)
	mustAppend(t, s, write("crewlet.fleet.host.ada", "1", nil))
	before, err := s.Info(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	b.Stop(0)
	_, err = s.Append(t.Context(), write("crewlet.fleet.host.ada", "lost", nil))
	if !errors.Is(err, events.ErrUnavailable) && !errors.Is(err, events.ErrUnknown) {
		t.Errorf("without a server: %v", err)
	}
	_, err = s.Last(t.Context(), "crewlet.fleet.host.ada")
	wantErr(t, "read without a server", err, events.ErrUnavailable)
	b.Start(0)
	again := b.Store(0).Stream(events.StreamFleet)
	after, err := again.Info(t.Context())
	if err != nil || !after.CreatedAt.Equal(before.CreatedAt) || after.Last != before.Last {
		t.Errorf("before %+v, after %+v, %v", before, after, err)
	}
	poll.UntilNil(t, 30*time.Second, 20*time.Millisecond, "the old connection is back", func() error {
		m, err := s.Last(t.Context(), "crewlet.fleet.host.ada")
		if err == nil && string(m.Data) != "1" {
			t.Errorf("found %q", m.Data)
		}
		return err
	})
}

// A server of a cluster that offers no listener lets no stranger in.
func TestClusteredServerWithoutListener(t *testing.T) {
	s, err := server.Start(t.Context(), server.Config{
		Name: "n1", StoreDir: t.TempDir(), Prefix: "crewlet",
		Cluster: &server.ClusterConfig{Name: "acme", Listen: "127.0.0.1:0", Routes: []string{"nats-route://127.0.0.1:1"}},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Shutdown()
	for _, user := range []string{"", "client", broker.NodeUser} {
		if nc, err := nats.Connect(s.ClientURL(), nats.UserInfo(user, "")); err == nil {
			nc.Close()
			t.Errorf("a stranger was let in as %q", user)
		}
	}
	conn, err := broker.Connect(t.Context(), broker.ConnectConfig{Name: "n1", Server: s})
	if err != nil {
		t.Fatal(err)
	}
	conn.Close()
}

// TestFullLog: given a server whose log has taken the room that it may take, when something is written, then the
// writer and the server's log say what to do.
func TestFullLog(t *testing.T) {
	var log bytes.Buffer
	s, err := server.Start(t.Context(), server.Config{
		Name: "n1", StoreDir: filepath.Join(t.TempDir(), "jetstream"), Prefix: "crewlet", Log: slog.New(slog.NewTextHandler(&log, nil)),
		MaxStore: 1 << 20,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Shutdown)
	store := inProcess(t, s)
	mail := store.Stream(events.StreamMail)
	for range 5 {
		if _, err = mail.Append(t.Context(), write("crewlet.agent.ada.inbox", strings.Repeat("x", 500_000), nil)); err != nil {
			break
		}
	}
	if !errors.Is(err, events.ErrBusy) || !strings.Contains(err.Error(), "then restart those nodes") {
		t.Errorf("the writer is told: %v", err)
	}
	_ = store.Close()
	s.Shutdown()
	if !strings.Contains(log.String(), "level=ERROR msg=broker_store_stopped") {
		t.Errorf("the log says:\n%s", log.String())
	}
}

// TestStoppedStore: after a write error the server refuses writes until it is started again, and StoreStopped reports that.
// A log that has taken its room accepts writes again once some are settled.
func TestStoppedStore(t *testing.T) {
	for line, want := range map[string]bool{
		"JetStream stream '$G > ACME_MAIL' critical write error: write 1.blk: no space left on device": true,
		"Filestore [ACME_MAIL] Critical write error: write 1.blk: no space left on device":             true,
		"JetStream out of space, will be DISABLED":                                                     true,
		"File system permission denied while writing, disabling JetStream":                             true,
		"JetStream file resource limits exceeded for server":                                           false,
		"Error trying to connect to route":                                                             false,
		`127.0.0.1:4711 - cid:7 - "v1.52.0:go" - authentication error - User "will be DISABLED"`:       false,
	} {
		if got := server.StoppedBy(line); got != want {
			t.Errorf("after %q the server refuses writes for good: %v, want %v", line, got, want)
		}
	}
}

// logged is a server for strangers, and its log. Read that after Shutdown.
func logged(t *testing.T) (*server.Server, *bytes.Buffer) {
	t.Helper()
	log := &bytes.Buffer{}
	s, err := server.Start(t.Context(), server.Config{
		Name: "n1", StoreDir: filepath.Join(t.TempDir(), "jetstream"), Prefix: "crewlet", Listen: "127.0.0.1:0",
		Log: slog.New(slog.NewTextHandler(log, nil)),
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Shutdown)
	return s, log
}

// TestStrangersNamesInLog: given users whose names read like the server's own messages, when they are refused, then
// the log has them as what they are.
func TestStrangersNamesInLog(t *testing.T) {
	s, log := logged(t)
	users := []string{"will be DISABLED", "resource limits exceeded", "Plaintext passwords detected"}
	for _, user := range users {
		if nc, err := nats.Connect(s.ClientURL(), nats.UserInfo(user, "guess")); err == nil {
			nc.Close()
			t.Errorf("%q was let in", user)
		}
	}
	if s.StoreStopped() {
		t.Error("a stranger's name stopped the store")
	}
	s.Shutdown()
	for _, user := range users {
		if !regexp.MustCompile(`level=ERROR msg=broker_server .*` + user).MatchString(log.String()) {
			t.Errorf("the refusal of %q is missing", user)
		}
	}
	if t.Failed() {
		t.Logf("the log:\n%s", log.String())
	}
}

// TestSlowReaderInLog: if the server cuts a connection because its client does not read, the log has a line about it.
func TestSlowReaderInLog(t *testing.T) {
	s, log := logged(t)
	at, err := url.Parse(s.NodeURL())
	if err != nil {
		t.Fatal(err)
	}
	reader, err := net.Dial("tcp", at.Host)
	if err != nil {
		t.Fatal(err)
	}
	defer reader.Close()
	password, _ := at.User.Password()
	in := bufio.NewReader(reader)
	fmt.Fprintf(reader, "CONNECT {\"user\":%q,\"pass\":%q}\r\nSUB much 1\r\nPING\r\n", at.User.Username(), password)
	for line := ""; line != "PONG\r\n"; {
		if line, err = in.ReadString('\n'); err != nil {
			t.Fatal(err)
		}
	}
	writer := dial(t, s.NodeURL())
	for range 100 { // the server keeps 64 MiB for a client, and the kernel some
		if err := writer.Publish("much", make([]byte, 1<<20)); err != nil {
			t.Fatal(err)
		}
	}
	if err := writer.Flush(); err != nil {
		t.Fatal(err)
	}
	writer.Close()
	_ = reader.Close() // or the server goes on trying to write
	s.Shutdown()
	if !strings.Contains(log.String(), "level=WARN msg=broker_slow_consumer") {
		t.Errorf("the log says:\n%s", log.String())
	}
}
