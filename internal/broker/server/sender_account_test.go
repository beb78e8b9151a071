package server_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
)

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

// sendMail sends as a stranger does and returns the acknowledgement.
func sendMail(t *testing.T, nc *nats.Conn, header nats.Header) (ack struct {
	Stream    string
	Seq       uint64
	Duplicate bool
	Error     *struct{ Description string }
}) {
	t.Helper()
	answer, err := nc.RequestMsg(&nats.Msg{Subject: "crewlet.agent.ada.inbox", Header: header, Data: []byte(`{"text":"hi"}`)}, enough)
	if err == nil {
		err = json.Unmarshal(answer.Data, &ack)
	}
	if err != nil {
		t.Fatalf("mail with %v: %v", header, err)
	}
	return ack
}

// A sender of mail gets its acknowledgement, and its mail arrives whole. Neither the
// reply subject nor a header of its choice reaches further: one acknowledgement in
// FLEET stopped every query and every restarted node.
func TestSendersReachMailOnly(t *testing.T) {
	for name, start := range map[string]func(testing.TB) *natstest.Brokers{"R1": natstest.R1, "R3": natstest.R3} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := start(t)
			store := b.Store(0)
			for i := range b.Len() {
				sendersReachMailOnly(t, b.Server(i).ClientURL(), b.Server(i).NodeURL(), store)
			}
		})
	}
}

// announcedAsStored proves that a sender cannot say where its mail stands, or what came before it: inboxes would pass
// over the mail between.
func announcedAsStored(t *testing.T, store *broker.JetStream, sender *nats.Conn, before uint64) {
	t.Helper()
	woken := make(chan events.Wake, 1)
	stop, err := store.Subscribe(t.Context(), "crewlet.wake.ada.inbox", func(w events.Wake) { woken <- w })
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	ack := sendMail(t, sender, nats.Header{
		"ce-id": {nats.NewInbox()}, "Nats-Sequence": {"1000000"}, "Nats-Last-Sequence": {"0"}, "Nats-Subject": {"crewlet.agent.ops.inbox"},
	})
	if w := <-woken; w.Seq != ack.Seq || w.Before != before || w.Message == nil || w.Message.Seq != ack.Seq || w.Message.Subject != "crewlet.agent.ada.inbox" {
		t.Errorf("mail stored at %d behind %d was announced as %+v", ack.Seq, before, w)
	}
}

// readsOddHeaders proves that a sender can neither hide the broker's headers behind an empty line, nor send mail that
// cannot be read: inboxes would not get past it.
func readsOddHeaders(t *testing.T, store *broker.JetStream, clients string) {
	t.Helper()
	woken := make(chan events.Wake, 2)
	stop, err := store.Subscribe(t.Context(), "crewlet.wake.ada.inbox", func(w events.Wake) { woken <- w })
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	for _, header := range []string{
		"NATS/1.0\r\nce-id: x\r\nNats-Sequence: 1000000\r\nNats-Last-Sequence: 0\r\nNats-Time-Stamp: 2026-01-01T00:00:00Z\r\n\r\n\r\n",
		"NATS/1.0\r\nno colon\r\n\r\n",
	} {
		publishRaw(t, clients, "crewlet.agent.ada.inbox", header)
		if w := <-woken; !w.Odd || w.Seq != 0 || w.Message != nil {
			t.Errorf("mail with the header %q was announced as %+v", header, w)
		}
	}
	info, err := store.Stream(events.StreamMail).Info(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if m, err := store.Stream(events.StreamMail).Get(t.Context(), info.Last); err != nil || len(m.Header) > 0 || string(m.Data) != "{}" {
		t.Errorf("mail without a header that can be read: %+v, %v", m, err)
	}
	if got, err := store.Stream(events.StreamMail).GetEach(t.Context(), info.Last-1); err != nil || len(got) != 1 || got[0].Seq != info.Last-1 {
		t.Errorf("mail that claims another position, at %d: %+v, %v", info.Last-1, got, err)
	}
}

// publishRaw publishes {} with a header that the client would not send.
func publishRaw(t *testing.T, address, subject, header string) {
	t.Helper()
	at, err := url.Parse(address)
	if err != nil {
		t.Fatal(err)
	}
	password, _ := at.User.Password()
	conn, err := net.Dial("tcp", at.Host)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	fmt.Fprintf(conn, "CONNECT {\"verbose\":false,\"headers\":true,\"user\":%q,\"pass\":%q}\r\n", at.User.Username(), password)
	fmt.Fprintf(conn, "HPUB %s %d %d\r\n%s{}\r\nPING\r\n", subject, len(header), len(header)+2, header)
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		if lines.Text() == "PONG" {
			return
		}
	}
	t.Fatal("the broker did not answer")
}

// sendersReachMailOnly holds of every broker that lets strangers send mail: clients is
// its URL without a password, nodes the one with everything.
func sendersReachMailOnly(t *testing.T, clients, nodes string, store *broker.JetStream) {
	t.Helper()
	sender, node := dial(t, clients), dial(t, nodes)
	elsewhere := hear(t, node, "crewlet.fleet.>")
	before, err := store.Stream(events.StreamMail).Info(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for _, reply := range []string{"crewlet.fleet.company", "$JS.API.STREAM.PURGE.CREWLET_FLEET", "$JS.ACK.CREWLET_FLEET.c.1.1.1.1.1", "crewlet.fleet.x.$FI"} {
		if err := sender.PublishRequest("crewlet.agent.ada.inbox", reply, []byte("{}")); err != nil {
			t.Fatal(err)
		}
	}
	for _, odd := range []nats.Header{
		{"Nats-Rollup": {"all"}}, {"Nats-Rollup": {"sub"}}, {"Nats-TTL": {"1s"}}, {"Nats-Incr": {"+1"}},
		{"Nats-Schedule": {"@at 2020-01-01T00:00:00Z"}, "Nats-Schedule-Target": {"crewlet.fleet.company"}},
		{"Nats-Batch-Id": {"b"}, "Nats-Batch-Sequence": {"1"}, "Nats-Batch-Commit": {"1"}},
		{"Nats-Expected-Stream": {"CREWLET_FLEET"}},
	} {
		if ack := sendMail(t, sender, odd); ack.Error == nil {
			t.Errorf("mail with %v was stored as %d", odd, ack.Seq)
		}
	}
	// A trace may go to where the sender may publish, and nowhere else.
	traced := &nats.Msg{Subject: "crewlet.agent.ada.inbox", Header: nats.Header{"Nats-Trace-Dest": {"crewlet.fleet.company"}}}
	if err := sender.PublishMsg(traced); err != nil {
		t.Fatal(err)
	}

	header := nats.Header{"ce-id": {nats.NewInbox()}, "ce-type": {"task_assigned"}, "conversation": {"c"}, "Nats-Msg-Id": {nats.NewInbox()}}
	ack := sendMail(t, sender, header)
	if ack.Stream != "CREWLET_MAIL" || ack.Seq <= before.Last {
		t.Fatalf("got %+v after %d", ack, before.Last)
	}
	if again := sendMail(t, sender, header); !again.Duplicate || again.Seq != ack.Seq {
		t.Errorf("sent again: %+v, first %+v", again, ack)
	}
	announcedAsStored(t, store, sender, ack.Seq)
	readsOddHeaders(t, store, clients)
	m, err := store.Stream(events.StreamMail).Get(t.Context(), ack.Seq)
	if err != nil || string(m.Data) != `{"text":"hi"}` || fmt.Sprint(m.Header) != fmt.Sprint(events.Header(header)) {
		t.Errorf("got %s %v, %v; want %v", m.Data, m.Header, err, header)
	}
	if got := heard(t, node, elsewhere); len(got) > 0 {
		t.Errorf("a sender wrote to %q", got)
	}
	if info, err := store.Stream(events.StreamFleet).Info(t.Context()); err != nil || info.Last != 0 {
		t.Errorf("FLEET: %+v, %v", info, err)
	}
}

// The configuration that the docs give for a NATS server of one's own holds senders to
// mail as the embedded server does.
func TestDocumentedServer(t *testing.T) {
	page, err := os.ReadFile("../../../docs/howto/nats-server.md")
	if err != nil {
		t.Fatal(err)
	}
	_, conf, _ := strings.Cut(string(page), "```text\n")
	conf, _, _ = strings.Cut(conf, "```")
	file := filepath.Join(t.TempDir(), "nats-server.conf")
	if err := os.WriteFile(file, []byte(conf), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("NODE_SECRET", "n0de")
	t.Setenv("SENDER_SECRET", "s3nder")
	opts, err := natsserver.ProcessConfigFile(file)
	if err != nil {
		t.Fatal(err)
	}
	opts.Host = "127.0.0.1"
	opts.Port = natsserver.RANDOM_PORT
	opts.StoreDir = t.TempDir()
	opts.NoSigs, opts.NoLog = true, true

	s, err := natsserver.NewServer(opts)
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(func() { s.Shutdown(); s.WaitForShutdown() })
	if !s.ReadyForConnections(enough) {
		t.Fatal("the server takes no connections")
	}
	as := func(user string) string { return strings.Replace(s.ClientURL(), "//", "//"+user+"@", 1) }
	if nc, err := nats.Connect(s.ClientURL()); err == nil {
		nc.Close()
		t.Error("a client without a password is let in")
	}
	store := open(t, broker.ConnectConfig{Name: "n1", URLs: []string{as("node:n0de")}})
	sendersReachMailOnly(t, as("sender:s3nder"), as("node:n0de"), store)
	sendersMayNothingElse(t, as("sender:s3nder"), store)
}

// Strangers take the places of strangers: nodes still get in and are served.
func TestStrangersHaveLimits(t *testing.T) {
	b := natstest.R1(t)
	url := b.Server(0).ClientURL()
	first := dial(t, url)
	for range server.MaxSenderSubs {
		hear(t, first, "_INBOX.a")
	}
	refused := make(chan error, 1)
	first.SetErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) {
		select {
		case refused <- err:
		default:
		}
	})
	if _, err := first.SubscribeSync("_INBOX.a"); err != nil {
		t.Fatal(err)
	}
	if err := await(t, "the limit of subscriptions", refused); !strings.Contains(err.Error(), "maximum subscriptions exceeded") {
		t.Errorf("got %v", err)
	}
	for range server.MaxSenders {
		nc, err := nats.Connect(url, nats.NoReconnect())
		if err != nil {
			break // the first may still be connected, or not
		}
		defer nc.Close()
	}
	if nc, err := nats.Connect(url); err == nil {
		nc.Close()
		t.Error("one more stranger was let in")
	}
	mustAppend(t, b.Store(0).Stream(events.StreamFleet), write("crewlet.fleet.host.ada", "1", nil))

	// Who says nothing is sent away.
	silent, err := net.Dial("tcp", strings.TrimPrefix(url, "nats://"))
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	_ = silent.SetReadDeadline(time.Now().Add(enough))
	if said, err := io.ReadAll(silent); err != nil || !strings.Contains(string(said), "Authentication Timeout") {
		t.Errorf("got %q, %v", said, err)
	}
}

// The streams stay where they are when a listener is opened or closed: a data
// directory from before there were accounts has no other place for them.
func TestListenerLeavesStreamsAlone(t *testing.T) {
	cfg := server.Config{Name: "n1", StoreDir: t.TempDir(), Prefix: "crewlet"}
	for i, listen := range []string{"", "127.0.0.1:0", ""} {
		cfg.Listen = listen
		s, err := server.Start(t.Context(), cfg)
		if err != nil {
			t.Fatal(err)
		}
		store := inProcess(t, s)
		if seq := mustAppend(t, store.Stream(events.StreamFleet), write("crewlet.fleet.company", "{}", nil)); seq != uint64(i+1) {
			t.Errorf("start %d writes message %d", i+1, seq)
		}
		_ = store.Close()
		s.Shutdown()
	}
}

// TestNodeWithoutSecret: a node that comes as a sender learns what it lacks.
func TestNodeWithoutSecret(t *testing.T) {
	conn, err := broker.Connect(t.Context(), broker.ConnectConfig{Name: "b", URLs: []string{natstest.R1(t).Server(0).ClientURL()}})
	if err != nil {
		t.Fatal(err)
	}
	_, err = broker.Open(t.Context(), conn, broker.Config{Prefix: "crewlet", Replicas: 1, LeaseTTL: time.Minute})
	if err == nil || !strings.Contains(err.Error(), "write nats://node:SECRET@host:port") {
		t.Errorf("got %v", err)
	}
}
