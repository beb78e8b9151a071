// Package transcript keeps what agents write, for people who want to see what one does, or why it
// fails. The node that runs an agent keeps it, in RAM only. It stays after the turn has ended and the
// seat has moved, and goes with the process. Any node can be asked, and asks the others.
package transcript

import (
	"container/list"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// Limits of what a node keeps. overhead is what an entry takes beside its text.
const (
	maxEntries = 1000      // of a seat
	maxSeat    = 192 << 10 // bytes of a seat's entries
	maxAll     = 64 << 20  // bytes of all entries
	overhead   = 128
)

// Transcripts has what agents wrote on this node: of each seat the newest entries. When all take too
// much, those of the seat that wrote longest ago go first.
type Transcripts struct {
	stopping chan struct{} // closed by Run

	mu    sync.Mutex // guards what follows
	seats map[string]*seat
	old   *list.List // the seats that have entries; the one that wrote longest ago is first
	bytes int
}

// seat has one seat's entries, numbered from 1 without a gap. It stays when all of them are dropped, so
// that they are counted.
type seat struct {
	entries     []graph.TranscriptEntry
	dropped     graph.TranscriptEntry // the newest that is not kept
	last        uint64                // number of the newest entry
	reflections map[uint64]bool       // numbers of the entries that reflections wrote
	bytes       int
	place       *list.Element // in old; nil without entries
	changed     chan struct{} // closed at the next entry; nil when no one waits
}

// New returns transcripts without entries.
func New() *Transcripts {
	return &Transcripts{stopping: make(chan struct{}), seats: map[string]*seat{}, old: list.New()}
}

// Run ends the waits for new entries when ctx ends: they would hold up the node's end.
func (t *Transcripts) Run(ctx context.Context) error {
	<-ctx.Done()
	close(t.stopping)
	return nil
}

// Began implements program.Transcript.
func (t *Transcripts) Began(req runner.Request) {
	text := fmt.Sprintf("a turn begins, attempt %d", req.Attempt)
	switch {
	case len(req.Events) > 0 && req.Events[0].Type == events.ReflectionDue:
		text = "the agent looks back at its turns"
	case len(req.Events) > 1:
		text += fmt.Sprintf(", on %d events", len(req.Events))
	}
	t.add(req, graph.TranscriptEntry{Kind: graph.TranscriptBegan, Text: text})
}

// Wrote implements program.Transcript.
func (t *Transcripts) Wrote(req runner.Request, line string, cut bool) {
	t.add(req, graph.TranscriptEntry{Kind: graph.TranscriptLine, Text: line, Cut: cut})
}

// Ended implements program.Transcript.
func (t *Transcripts) Ended(req runner.Request, how string) {
	t.add(req, graph.TranscriptEntry{Kind: graph.TranscriptEnded, Text: how})
}

func (t *Transcripts) add(req runner.Request, e graph.TranscriptEntry) {
	e.At, e.Epoch = time.Now(), req.Epoch
	if len(req.Events) > 0 {
		e.Event = req.Events[0].ID
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.of(req.Seat)
	s.last++
	e.Number = s.last
	s.entries = append(s.entries, e)
	if len(req.Events) > 0 && req.Events[0].Type == events.ReflectionDue {
		s.reflections[e.Number] = true
	}
	t.count(s, size(e))
	if s.place == nil {
		s.place = t.old.PushBack(s)
	}
	t.old.MoveToBack(s.place)
	for len(s.entries) > maxEntries || s.bytes > maxSeat {
		t.drop(s)
	}
	for t.bytes > maxAll {
		t.forget(t.old.Front().Value.(*seat))
	}
	if s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

func size(e graph.TranscriptEntry) int { return len(e.Text) + len(e.Event) + overhead }

func (t *Transcripts) count(s *seat, bytes int) {
	s.bytes += bytes
	t.bytes += bytes
}

// of returns the seat, known or new.
func (t *Transcripts) of(handle string) *seat {
	s := t.seats[handle]
	if s == nil {
		s = &seat{reflections: map[uint64]bool{}}
		t.seats[handle] = s
	}
	return s
}

// drop drops the seat's oldest entry.
func (t *Transcripts) drop(s *seat) {
	t.count(s, -size(s.entries[0]))
	s.dropped = s.entries[0]
	delete(s.reflections, s.dropped.Number)
	s.entries[0] = graph.TranscriptEntry{} // the array behind the slice stays for a while
	s.entries = s.entries[1:]
}

// forget drops all of the seat's entries.
func (t *Transcripts) forget(s *seat) {
	for len(s.entries) > 0 {
		t.drop(s)
	}
	s.entries = nil
	t.old.Remove(s.place)
	s.place = nil
}

// since returns the seat's entries after that number, at most so many: the newest. If some are missing
// between, the first entry says how many.
func (t *Transcripts) since(handle string, after uint64, most int) []graph.TranscriptEntry {
	t.mu.Lock()
	defer t.mu.Unlock()
	s := t.seats[handle]
	if s == nil || s.last <= after {
		return nil
	}
	fresh := min(s.last-after, uint64(most), uint64(len(s.entries)))
	skipped := len(s.entries) - int(fresh)
	before := s.dropped
	if skipped > 0 {
		before = s.entries[skipped-1]
	}
	var out []graph.TranscriptEntry
	if before.Number > after {
		out = append(out, graph.TranscriptEntry{
			Kind: graph.TranscriptMissing, Number: before.Number, At: before.At, Epoch: before.Epoch,
			Text: fmt.Sprintf("%d earlier lines are missing: only the newest are kept", before.Number-after),
		})
	}
	return append(out, s.entries[skipped:]...)
}

// await returns when the seat has an entry after that number, or when ctx or the node ends.
func (t *Transcripts) await(ctx context.Context, handle string, after uint64) {
	t.mu.Lock()
	s := t.of(handle)
	if s.last > after {
		t.mu.Unlock()
		return
	}
	if s.changed == nil {
		s.changed = make(chan struct{})
	}
	changed := s.changed
	t.mu.Unlock()
	select {
	case <-changed:
	case <-ctx.Done():
	case <-t.stopping:
	}
}
