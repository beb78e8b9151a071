package server_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m, natstest.Leaks()...) }

// enough bounds what a test waits for; nothing that works comes near it.
const enough = 2 * time.Minute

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

func wantErr(t *testing.T, what string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Fatalf("%s: got error %v, want %v", what, got, want)
	}
}

func await[T any](t *testing.T, what string, ch <-chan T) T {
	t.Helper()
	select {
	case v := <-ch:
		return v
	case <-time.After(enough):
		t.Fatalf("%s: did not happen", what)
		panic("unreachable")
	}
}
