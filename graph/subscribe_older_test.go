package graph_test

import (
	"context"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

// hastyLog repeats one event without end, and says after each that the reader has caught up.
type hastyLog struct {
	graph.EventSource
	event events.Write
}

func (l hastyLog) Follow(_ context.Context, st events.Stream, from uint64, fn func([]events.Message, bool) error) error {
	for seq := from; ; seq++ {
		m := events.Message{Stream: st, Seq: seq, Subject: l.event.Subject, Header: l.event.Header, Data: l.event.Data}
		if err := fn([]events.Message{m}, true); err != nil {
			return err
		}
	}
}

func TestSubscriberReadsOlderEventsInParts(t *testing.T) {
	subjects, _ := events.NewSubjects("acme")
	event, err := events.Encode(subjects, events.Meta{ID: "1", Time: time.Now()}, events.MailboxRegistered{Handle: "dev", AgentID: "1"})
	if err != nil {
		t.Fatal(err)
	}
	deps := graph.Deps{Subjects: subjects, Events: hastyLog{event: event}}
	for last, want := range map[uint64]int{3: 3, graph.MaxOlder + 3: graph.MaxOlder} {
		if found, read, err := graph.Older(t.Context(), deps, last); err != nil || found != want || read != uint64(want) {
			t.Errorf("of %d events it found %d and read %d (%v), want %d", last, found, read, err, want)
		}
	}
}
