package webchat_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/channel/webchat"
)

// counted is a broker that counts the reads of single messages.
type counted struct {
	broker.Store
	reads int
}

func (c *counted) Stream(st events.Stream) broker.Stream { return countedStream{c.Store.Stream(st), c} }

type countedStream struct {
	broker.Stream
	in *counted
}

func (s countedStream) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	s.in.reads++
	return s.Stream.Next(ctx, filter, from)
}

func (s countedStream) Last(ctx context.Context, filter string) (events.Message, error) {
	s.in.reads++
	return s.Stream.Last(ctx, filter)
}

func newCounted(t testing.TB) *counted {
	m, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: 15 * time.Second})
	if err == nil {
		t.Cleanup(func() { m.Close() })
		err = broker.CreateStreams(t.Context(), m, level.Three)
	}
	if err != nil {
		t.Fatal(err)
	}
	return &counted{Store: m}
}

var kim = webchat.Visitor{Seat: "support", ID: "kim"}

func has(t testing.TB, s *webchat.Store, id string) bool {
	found, _, err := s.Find(t.Context(), kim, webchat.FromVisitor, id)
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// exchange does with the transcript what a message and its reply do.
func exchange(t testing.TB, s *webchat.Store, id string) {
	if has(t, s, id) {
		t.Fatalf("%s is taken for a repeat", id)
	}
	for _, from := range []string{webchat.FromVisitor, webchat.FromAgent} {
		if err := s.Append(t.Context(), kim, webchat.Entry{ID: id, From: from, Text: "hi"}); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAnExchangeReadsOnlyNewEntries(t *testing.T) {
	b := newCounted(t)
	s := &webchat.Store{Broker: b}
	for i := range streams.ChatEntries {
		b.reads = 0
		if exchange(t, s, fmt.Sprint(i)); b.reads > 8 {
			t.Fatalf("exchange %d takes %d reads", i, b.reads)
		}
	}
	b.reads = 0
	if exchange(t, &webchat.Store{Broker: b}, "elsewhere"); b.reads > streams.ChatEntries+8 {
		t.Errorf("on another node, it takes %d reads", b.reads)
	}
	if !has(t, s, "elsewhere") || !has(t, s, "150") || has(t, s, "0") {
		t.Error("the index differs from the newest entries")
	}
}

func TestAnIndexDoesNotOutliveAnErasure(t *testing.T) {
	for _, since := range [][]string{nil, {"new"}} {
		b := newCounted(t)
		here, there := &webchat.Store{Broker: b}, &webchat.Store{Broker: b}
		exchange(t, here, "old")
		if !has(t, here, "old") {
			t.Fatal("the entry is missing")
		}
		if err := there.EraseVisitor(t.Context(), kim.String()); err != nil {
			t.Fatal(err)
		}
		for _, id := range since {
			exchange(t, there, id)
		}
		exchange(t, here, "old")
	}
}

func TestAnIndexIsDroppedUnlessItsLastEntryIsInItsPlace(t *testing.T) {
	for name, change := range map[string]func(*webchat.Store) error{
		"it is in another place": func(s *webchat.Store) error {
			there := &webchat.Store{Broker: s.Broker}
			return errors.Join(there.EraseVisitor(t.Context(), kim.String()), there.Append(t.Context(), kim, webchat.Entry{ID: "old", From: webchat.FromAgent}))
		},
		"another has its place, as after a restore": func(s *webchat.Store) error {
			s.Broker = newCounted(t)
			exchange(t, &webchat.Store{Broker: s.Broker}, "new")
			return nil
		},
	} {
		s := &webchat.Store{Broker: newCounted(t)}
		exchange(t, s, "old")
		before := has(t, s, "old")
		if err := change(s); err != nil || !before || has(t, s, "old") {
			t.Errorf("%s: the index differs from the transcript: %v", name, err)
		}
	}
}

func TestAnOldIndexIsReadAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &webchat.Store{Broker: newCounted(t)}
		exchange(t, s, "first")
		exchange(t, s, "second")
		chats, transcripts := s.Broker.Stream(streams.Chats), "acme.chats.support.log.*"
		oldest, err := chats.Next(t.Context(), transcripts, 1)
		if err == nil {
			err = chats.Purge(t.Context(), transcripts, oldest.Seq+1) // as if it had expired
		}
		if err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Hour + time.Second)
		if has(t, s, "first") || !has(t, s, "second") {
			t.Error("the index differs from the transcript")
		}
	})
}

// BenchmarkExchange adds a message and its reply to a full transcript, on a node that knows it and on one that does not.
func BenchmarkExchange(b *testing.B) {
	for _, node := range []string{"same", "new"} {
		b.Run(node, func(b *testing.B) {
			counter := newCounted(b)
			s := &webchat.Store{Broker: counter}
			for i := range streams.ChatEntries / 2 {
				exchange(b, s, fmt.Sprint("earlier", i))
			}
			counter.reads = 0
			for i := 0; b.Loop(); i++ {
				if node == "new" {
					s = &webchat.Store{Broker: counter}
				}
				exchange(b, s, fmt.Sprint(i))
			}
			b.ReportMetric(float64(counter.reads)/float64(b.N), "reads/op")
		})
	}
}
