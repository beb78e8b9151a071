package rebuild

import (
	"fmt"
	"iter"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// The history is that of a fleet that has run for a long time. Again and again a node
// releases its share of the seats, and another, which has just started, claims it. The
// claims of a share follow each other, as do its releases, because passes write them so.
// For some seats something unusual happens instead.
const (
	seats    = 10_000
	nodes    = 100
	share    = seats / nodes
	unlucky  = 20 // one seat in so many is lapsed over instead of released
	skipping = 10 // one in so many skips a trigger
)

func handle(i int) string { return fmt.Sprintf("seat-%05d", i) }

// history yields n events, or a few more to end a share.
func history(subjects events.Subjects, n int) iter.Seq2[events.Write, error] {
	return func(yield func(events.Write, error) bool) {
		h := &writer{subjects: subjects, yield: yield, at: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)}
		for round := 0; h.written < n && !h.stopped; round++ {
			h.round(round%nodes, uint64(1+round/nodes))
		}
	}
}

type writer struct {
	subjects events.Subjects
	yield    func(events.Write, error) bool
	source   events.Incarnation // who writes
	at       time.Time
	written  int
	stopped  bool
}

// round hands a share over, from the node that had it in the epoch before.
func (h *writer) round(of int, epoch uint64) {
	owner := func(epoch uint64) events.Incarnation {
		return events.Incarnation(fmt.Sprintf("node-%02d:%08x", (of+int(epoch))%nodes, epoch))
	}
	first, before, here := of*share, owner(epoch-1), owner(epoch)
	h.source = before
	for i := first; i < first+share && epoch > 1; i++ {
		if i%unlucky != 0 {
			h.put(epoch-1, events.LeaseReleased{Lease: events.SeatLease(handle(i)), Epoch: epoch - 1, Owner: before, Reason: events.ReasonDrain})
		}
	}
	h.source = here
	presence := events.LeaseClaimed{Lease: events.NodeLease(here.NodeID()), Epoch: epoch, Owner: here, TTL: 45000, Protocol: 4, Node: &events.NodeFacts{}}
	if epoch > 1 {
		presence.Over = &events.Over{Epoch: epoch - 1, Owner: events.Incarnation(fmt.Sprintf("%s:%08x", here.NodeID(), epoch-1)), LastSeq: uint64(h.written), Unseen: 46000}
	}
	h.put(epoch, presence)
	for i := first; i < first+share; i++ {
		e := events.LeaseClaimed{Lease: events.SeatLease(handle(i)), Epoch: epoch, Owner: here, Preferred: here.NodeID(), TTL: 45000, Protocol: 4}
		if epoch > 1 && i%unlucky == 0 {
			e.Over = &events.Over{Epoch: epoch - 1, Owner: before, LastSeq: uint64(h.written), Unseen: 46000}
		}
		h.put(epoch, e)
	}
	for i := first; i < first+share; i++ {
		h.put(epoch, events.SeatEstablished{Handle: handle(i), Epoch: epoch, Owner: here})
	}
	for i := first; i < first+share; i += skipping {
		h.put(epoch, events.TriggerSkipped{
			Handle: handle(i), Epoch: epoch, Owner: here, EventID: fmt.Sprintf("event-%d-%d", i, epoch), Why: events.SkipCompleted,
		})
	}
}

func (h *writer) put(epoch uint64, e events.Event) {
	if h.stopped {
		return
	}
	h.at = h.at.Add(137 * time.Millisecond)
	id := fmt.Sprintf("7a1f0c52-3a54-4d2e-9a57-%012d", h.written)
	w, err := events.Encode(h.subjects, events.Meta{ID: id, Command: id, Source: h.source, Time: h.at, Epoch: epoch}, e)
	h.written++
	h.stopped = !h.yield(w, err)
}
