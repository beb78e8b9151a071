package bus_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/nats-io/nats.go"
	"go.uber.org/goleak"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m, natstest.Leaks()...) }

// rounds returns how often a race is run: full times under `make ci-full ONLY=cases`, and otherwise short times.
func rounds(short, full int) int {
	if os.Getenv("TENURE_CASES") == "full" {
		return full
	}
	return short
}

func wantErr(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("%s: got error %v, want %v", what, got, want)
	}
}

func wantRefused(t *testing.T, what string, err error) {
	t.Helper()
	if refused := (*broker.RefusedError)(nil); !errors.As(err, &refused) {
		t.Fatalf("%s: got error %v, want a refusal", what, err)
	}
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

var commands atomic.Int64

// write makes a write with a command id of its own, under the name of no event.
func write(subject, data string, check *events.Check) events.Write {
	h := events.Header{}
	h.Set(events.HeaderType, "tested")
	h.Set(events.HeaderVersion, "1")
	h.Set(events.HeaderCommand, fmt.Sprintf("cmd-%d", commands.Add(1)))
	return events.Write{Subject: subject, Header: h, Data: []byte(data), Check: check}
}

// mustAppend appends, repeating while the broker is busy.
func mustAppend(t *testing.T, s broker.Stream, w events.Write) uint64 {
	t.Helper()
	seq, err := appendBusy(t.Context(), s, w)
	if err != nil {
		t.Fatalf("append to %s: %v", w.Subject, err)
	}
	return seq
}

// appendBusy repeats what the broker says to repeat.
func appendBusy(ctx context.Context, s broker.Stream, w events.Write) (uint64, error) {
	for {
		seq, err := s.Append(ctx, w)
		if !errors.Is(err, events.ErrBusy) {
			return seq, err
		}
	}
}
