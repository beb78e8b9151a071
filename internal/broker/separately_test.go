package broker_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/nats-io/nats.go"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

func separableWrites(subject string, n int) []events.Write {
	ws := make([]events.Write, n)
	for i := range ws {
		ws[i] = write(subject, fmt.Sprint(i), nil)
		ws[i].Separable = true
	}
	return ws
}

// Separable writes are stored in their order, whatever other writers do meanwhile.
func contractSeparable(t *testing.T, f fleet) {
	s := f.stream(events.StreamCursor)
	var writers sync.WaitGroup
	for _, n := range []int{2, 3, 14, 15, 40} {
		writers.Go(func() {
			ws := separableWrites("", n)
			for i := range ws {
				ws[i].Subject = fmt.Sprintf("%scursor.s%d-%d.inbox", f.p, n, i)
			}
			last, err := appendAll(t, s, ws)
			var at uint64
			for _, w := range ws {
				m, missing := s.Last(t.Context(), w.Subject)
				if err != nil || missing != nil || m.Seq <= at {
					t.Errorf("%s is at %d, after %d: %v, %v", w.Subject, m.Seq, at, err, missing)
				}
				at = m.Seq
			}
			if last != at {
				t.Errorf("%d writes end at %d, and the answer says %d", n, at, last)
			}
		})
	}
	writers.Wait()
}

func TestWhichBatchesASingleServerGetsSeparately(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	const subject = "crewlet.cursor.ada.inbox"
	nc, err := nats.Connect(b.Server(0).NodeURL())
	if err != nil {
		t.Fatal(err)
	}
	defer nc.Close()
	sent, err := nc.SubscribeSync(subject)
	if err := errors.Join(err, nc.Flush()); err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct {
		members int
		change  func(*events.Write)
		atomic  bool
	}{
		"a few":             {3, func(*events.Write) {}, false},
		"many":              {15, func(*events.Write) {}, true},
		"one not separable": {3, func(w *events.Write) { w.Separable = false }, true},
		"one with a check":  {3, func(w *events.Write) { w.Check = at("crewlet.cursor.bob.inbox", 0) }, true},
	} {
		ws := separableWrites(subject, c.members)
		c.change(&ws[0])
		if _, err := b.Store(0).Stream(events.StreamCursor).AppendBatch(t.Context(), ws); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for range ws {
			m, err := sent.NextMsg(time.Minute)
			if err != nil || (m.Header.Get("Nats-Batch-Id") != "") != c.atomic {
				t.Fatalf("%s: sent %+v, %v", name, m, err)
			}
		}
	}
}

func TestSeparateWritesReportWhatFails(t *testing.T) {
	t.Parallel()
	b := natstest.R1(t)
	s := b.Store(0).Stream(events.StreamCursor)
	ws := separableWrites("crewlet.cursor.ada.inbox", 3)
	ws[1].Subject = "crewlet.cursor.bob.inbox"
	restore, err := b.Redirect(0, ws[1].Subject, "nobody.listens")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := s.AppendBatch(t.Context(), ws); !errors.Is(err, events.ErrUnavailable) {
		t.Errorf("a member that no stream took: %v", err)
	}
	restore()
	if _, err := s.Last(t.Context(), ws[1].Subject); !errors.Is(err, events.ErrNotFound) {
		t.Errorf("that member: %v", err)
	}
	// The server can refuse a member before the stream has stored the one before it.
	poll.UntilNil(t, enough, 20*time.Millisecond, "the first member is stored", func() error {
		_, err := s.Last(t.Context(), ws[0].Subject)
		return err
	})
	last, err := s.AppendBatch(t.Context(), ws)
	if info, _ := s.Info(t.Context()); err != nil || last != info.Last {
		t.Errorf("the repeat ends at %d, and the stream at %d: %v", last, info.Last, err)
	}
}

// Direct gets share a subscription, and each gets its own answer.
func TestDirectGetsAtOnce(t *testing.T) {
	t.Parallel()
	s := natstest.R1(t).Store(0).Stream(events.StreamCursor)
	var readers sync.WaitGroup
	for i := range 50 {
		seat := fmt.Sprint("crewlet.cursor.s", i)
		mustAppend(t, s, write(seat+".inbox", seat, nil))
		mustAppend(t, s, write(seat+".control", seat, nil))
		readers.Go(func() {
			for range 5 {
				got, err := s.LastPerSubject(t.Context(), seat+".*")
				if err != nil || len(got) != 2 || string(got[0].Data) != seat || string(got[1].Data) != seat {
					t.Errorf("%s: got %+v, %v", seat, got, err)
				}
			}
		})
	}
	readers.Wait()
}
