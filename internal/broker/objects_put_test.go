package broker_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// jetStreamOf returns the client library's own view of a server.
func jetStreamOf(t *testing.T, s *server.Server) jetstream.JetStream {
	t.Helper()
	nc, err := nats.Connect(s.NodeURL())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(nc.Close)
	js, err := jetstream.New(nc)
	if err != nil {
		t.Fatal(err)
	}
	return js
}

func TestUploadsAreNATSObjects(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	objects, js := broker.ObjectsOf(b.Store(0)), jetStreamOf(t, b.Server(0))
	for _, size := range []int{0, 1, 128 << 10, 300_001} {
		data := bytes.Repeat([]byte("abcdefg"), size)[:size]
		if err := objects.Put(t.Context(), "f", data); err != nil {
			t.Fatal(err)
		}
		bucket, err := js.ObjectStore(t.Context(), "CREWLET_FILES")
		if err != nil {
			t.Fatal(err)
		}
		theirs, err := bucket.GetBytes(t.Context(), "f") // it checks the digest
		ours, ourErr := objects.Get(t.Context(), "f")
		if err != nil || ourErr != nil || !bytes.Equal(theirs, data) || !bytes.Equal(ours, data) {
			t.Errorf("of %d bytes, nats.go read %d (%v) and Get %d (%v)", size, len(theirs), err, len(ours), ourErr)
		}
	}
}

func TestUploadBeyondTheStorageLimit(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	b.Change(0, func(c *server.Config) { c.MaxStore = 2 << 20 })
	// A node with the server in its process refuses beforehand. Another learns it from the server.
	for says, store := range map[string]*broker.JetStream{"server n1 may store": inProcess(t, b.Server(0)), "make room": b.Store(0)} {
		objects := broker.ObjectsOf(store)
		if err := objects.Put(t.Context(), "large", make([]byte, 3<<20)); !errcode.Is(err, errcode.EstateFull) || !strings.Contains(err.Error(), says) {
			t.Errorf("got %v, want ESTATE_FULL with %q", err, says)
		}
		if left, err := objects.List(t.Context()); err != nil || len(left) > 0 {
			t.Errorf("the refused upload left %v: %v", left, err)
		}
		if _, err := store.Stream(events.StreamMail).Append(t.Context(), write("crewlet.agent.ada.inbox", "x", nil)); err != nil {
			t.Errorf("mail after the refused upload: %v", err)
		}
	}
}

// A server whose disk has filled up answers no write.
func TestUploadToASilentServer(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	store, nc := b.Store(0), jetStreamOf(t, b.Server(0)).Conn()
	_, err := nc.SubscribeSync("unanswered")
	_, redirectErr := b.Redirect(0, "$O.CREWLET_FILES.C.*", "unanswered")
	if err := errors.Join(err, redirectErr, nc.Flush()); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	err = broker.ObjectsOf(store).Put(ctx, "f", []byte("x"))
	if ctx.Err() != nil || !errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown) {
		t.Errorf("got %v, with the caller's context at %v; want ErrUnavailable before that ends", err, ctx.Err())
	}
}

func TestFirstUploadWhileAServerIsAbsent(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	_ = b.Store(0).Close()
	b.AwaitReplicas(t)
	for i := range 3 {
		b.Stop(i)
	}
	b.Start(0)
	b.Start(1)
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	err := broker.ObjectsOf(b.Store(0)).Put(ctx, "f", []byte("x"))
	if ctx.Err() != nil || !errors.Is(err, events.ErrUnavailable) || !strings.Contains(err.Error(), "start the absent server") {
		t.Errorf("got %v, with the caller's context at %v; want the reason before that ends", err, ctx.Err())
	}
}

func TestReplicasOfTheBucket(t *testing.T) {
	t.Parallel()
	store := natstest.R3(t).Store(0)
	await := func(want error) {
		t.Helper()
		fleettest.Eventually(t, time.Minute, fmt.Sprint("the error is ", want), func() bool {
			ids, err := store.CurrentReplicas(t.Context(), streams.Files)
			return errors.Is(err, want) && (err != nil || len(ids) == 3)
		})
	}
	await(events.ErrNotFound)
	fleettest.Eventually(t, time.Minute, "a file is stored", func() bool {
		return broker.ObjectsOf(store).Put(t.Context(), "f", []byte("x")) == nil
	})
	await(nil)
}
