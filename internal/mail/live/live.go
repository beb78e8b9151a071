// Package live brings the previews of a turn from the node that runs it to the nodes on which callers wait.
//
// The holder keeps a short log for each running attempt. A node with a caller asks the holder for the log of that
// mail, and repeats that each second; meanwhile the holder pushes what is new. Each reader has only a position in its
// node's copy, so a slow one costs nothing and delays nobody. Every message may be lost or repeated: the next
// question repairs it.
//
// So a turn that nobody watches sends nothing. A subject for each mail would need a broadcast of every turn, and a
// second path for callers who join late. Long polls would each take one of the holder's few places for questions. The
// stream TURNS would cost a flush for each token, and keep text that was discarded. The holder keeps back a word that
// begins like a secret, whatever follows, so that a stall does not tell whether a longer guess is right.
package live

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

const (
	renewEvery  = time.Second
	watchFor    = 5 * renewEvery // a holder pushes for so long after a question
	callTimeout = 2 * time.Second
	maxLog      = 1 << 20   // size of an attempt's log; later previews are dropped
	maxPiece    = 8 << 10   // bytes of one event's text
	maxMessage  = 128 << 10 // size of the events in one message; the other half of the bus's limit is for its keys
	maxKeys     = 64        // in one message
)

// Key names the mail whose turn is watched.
type Key struct {
	Handle string `json:"handle"`
	ID     string `json:"id"`
}

// The types below travel between nodes: fields may be added, but never changed.

// runID names an attempt. A later attempt has a higher one, whichever node makes it.
type runID struct {
	Epoch uint64 `json:"epoch"`
	N     uint64 `json:"n"`
}

func (a runID) compare(b runID) int {
	return cmp.Or(cmp.Compare(a.Epoch, b.Epoch), cmp.Compare(a.N, b.N))
}

// position is a place in the log of an attempt.
type position struct {
	Run runID `json:"run,omitzero"`
	At  int   `json:"at,omitempty"`
}

type want struct {
	Key  Key      `json:"key"`
	Have position `json:"have,omitzero"`
}

type question struct {
	Node  string `json:"node"`
	Wants []want `json:"wants"`
}

// update continues a node's copy of a log.
type update struct {
	Key     Key             `json:"key"`
	From    position        `json:"from,omitzero"`
	Events  []preview.Event `json:"events,omitempty"`
	More    bool            `json:"more,omitempty"`    // the message had no room for the rest
	Over    bool            `json:"over,omitempty"`    // the log ends with these events
	Waiting string          `json:"waiting,omitempty"` // why no attempt runs; only in the answer to a question
}

// sizeOf bounds what an event takes in JSON, where a byte may become six.
func sizeOf(e preview.Event) int { return 32 + 6*len(e.Text) }

// Config connects a Hub with its node.
type Config struct {
	Self events.Incarnation
	Bus  peer.Bus
	// Holder returns the node that holds a seat, or "".
	Holder func(handle string) string
	// Capped reports whether a seat of this node waits for a budget or a rate limit.
	Capped func(handle string) bool
	// Secrets returns what to redact. It is called when an attempt's first previews are asked for, and must not block.
	Secrets func() []string
}

// Hub is a node's end of previews: for its turns, and for its callers.
type Hub struct {
	source
	mirrors
}

// New returns a Hub. Call Serve before the bus runs, and then Run.
func New(cfg Config) *Hub {
	h := &Hub{
		source{capped: cfg.Capped, secrets: cfg.Secrets, runs: map[Key]*attempt{}, watchers: map[Key]map[string]*watcher{}, outbox: newOutbox()},
		mirrors{self: cfg.Self.NodeID(), holder: cfg.Holder, all: map[Key]*mirror{}, outbox: newOutbox()},
	}
	h.ask = peer.Method[question, []update]{Name: "preview-watch", Bus: cfg.Bus, Self: cfg.Self, Handle: h.answer}
	h.push = peer.Method[[]update, struct{}]{Name: "preview-push", Bus: cfg.Bus, Self: cfg.Self, Handle: h.receive}
	return h
}

// Serve has the bus answer other nodes.
func (h *Hub) Serve() {
	h.ask.Serve()
	h.push.Serve()
}

// Run carries previews until ctx ends.
func (h *Hub) Run(ctx context.Context) error {
	var loops sync.WaitGroup
	defer loops.Wait()
	loops.Go(func() { h.source.outbox.run(ctx, h.deliver) })
	loops.Go(func() { h.mirrors.outbox.run(ctx, h.inquire) })
	tick := time.NewTicker(renewEvery)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			h.expire()
			h.renew()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// compact returns events that have the same effect as these on a reader who sees them at once: without the text that a
// reset discards, and with neighbouring pieces joined. shown says whether the reader has text to discard.
func compact(all []preview.Event, shown bool) (out []preview.Event) {
	last := -1
	for i, e := range all {
		if e.Kind == preview.Reset {
			last = i
		}
	}
	var text strings.Builder
	for i, e := range all {
		switch {
		case e.Kind == preview.Step, i == last && shown:
			out = append(out, e)
		case e.Kind == preview.Text && i > last:
			text.WriteString(e.Text)
			if i+1 == len(all) || all[i+1].Kind != preview.Text {
				out = append(out, preview.Event{Kind: preview.Text, Text: text.String()})
				text.Reset()
			}
		}
	}
	return out
}
