package broker_test

import (
	"context"
	"strconv"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// heldStore lets reads of a stream's last message be answered late.
type heldStore struct {
	broker.Store
	read   chan struct{} // gets a value when one has its answer
	answer chan struct{} // lets one go on
}

type heldStream struct {
	broker.Stream
	s heldStore
}

func (s heldStore) Stream(st events.Stream) broker.Stream { return heldStream{s.Store.Stream(st), s} }

func (s heldStream) Last(ctx context.Context, filter string) (events.Message, error) {
	m, err := s.Stream.Last(ctx, filter)
	s.s.read <- struct{}{}
	<-s.s.answer
	return m, err
}

// TestMarkerSetDuringARead: given a read of MAIL's newest marker under way, when a marker is set and another
// reader asks, then it learns of that marker, and is not answered by the read that began before.
func TestMarkerSetDuringARead(t *testing.T) {
	m, err := broker.NewMemory(broker.Config{Prefix: "crewlet", LeaseTTL: ttl})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	mark := func() events.StreamIdentity {
		t.Helper()
		ids, err := broker.Marker{Store: m, Source: "op:00000000"}.Mark(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return ids[events.StreamMail]
	}
	known := mark()
	held := heldStore{m, make(chan struct{}), make(chan struct{})}
	mail := broker.NewMailboxes(held)
	type answer struct {
		id  events.StreamIdentity
		err error
	}
	ask := func(upTo uint64) chan answer {
		c := make(chan answer, 1)
		go func() {
			id, err := mail.Advance(t.Context(), known, upTo)
			c <- answer{id, err}
		}()
		return c
	}
	first := ask(known.MarkerSeq)
	<-held.read
	newer := mark()
	second := ask(newer.MarkerSeq)
	held.answer <- struct{}{}
	if got := <-first; got.err != nil || got.id != known {
		t.Errorf("the first has %v, %v; want %v", got.id, got.err, known)
	}
	<-held.read
	held.answer <- struct{}{}
	if got := <-second; got.err != nil || got.id != newer {
		t.Errorf("the second has %v, %v; want %v", got.id, got.err, newer)
	}
}

// countedStore counts the reads of its streams.
type countedStore struct {
	broker.Store
	reads *int
}

type countedStream struct {
	broker.Stream
	reads *int
}

func (s countedStore) Stream(st events.Stream) broker.Stream {
	return countedStream{s.Store.Stream(st), s.reads}
}

func (s countedStream) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	*s.reads++
	return s.Stream.Next(ctx, filter, from)
}

// TestManyMarkersSinceARead: given 1,000 markers since a mailbox was last read, or since MAIL began, when mail
// comes, then its reader learns of the newest marker below that mail, and need not read the others.
func TestManyMarkersSinceARead(t *testing.T) {
	m, err := broker.NewMemory(broker.Config{Prefix: "crewlet", LeaseTTL: ttl})
	if err != nil {
		t.Fatal(err)
	}
	defer m.Close()
	mailboxes := broker.NewMailboxes(m)
	created, err := mailboxes.Advance(t.Context(), events.StreamIdentity{}, 0)
	if err != nil {
		t.Fatal(err)
	}
	mail := m.Stream(events.StreamMail)
	mark := func(id string) events.StreamIdentity {
		t.Helper()
		marked := events.StreamMarked{Stream: events.StreamMail, Marker: id, CreatedAt: created.CreatedAt}
		w, err := events.Encode(m.Subjects(), events.Meta{ID: id, Source: "op:00000000", Time: time.Now(), Command: id}, marked)
		if err != nil {
			t.Fatal(err)
		}
		seq, err := mail.Append(t.Context(), w)
		if err != nil {
			t.Fatal(err)
		}
		return events.StreamIdentity{CreatedAt: created.CreatedAt, MarkerSeq: seq, MarkerID: id}
	}
	first := mark("first")
	var newest events.StreamIdentity
	for i := range 1000 {
		newest = mark(strconv.Itoa(i))
	}
	mark("above the mail")
	for _, known := range []events.StreamIdentity{created, first} {
		reads := 0
		got, err := broker.NewMailboxes(countedStore{m, &reads}).Advance(t.Context(), known, newest.MarkerSeq)
		if err != nil || got != newest || reads > 25 {
			t.Errorf("a reader that knew %v has %v, %v after %d reads; want %v", known, got, err, reads, newest)
		}
	}
}
