package node

import (
	"log/slog"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
)

// foreignLogged is how many foreign messages of one stream are logged one by one. After that the
// node logs one whenever their number has doubled.
const foreignLogged = 100

// foreign counts and logs the foreign messages that this node's readers pass over.
type foreign struct {
	log   *slog.Logger
	since time.Time // the start of this node

	mu   sync.Mutex
	seen map[events.Stream]foreignSeen
}

type foreignSeen struct {
	count, last uint64
	recent      uint64 // how many of them came since the node started
}

func newForeign(log *slog.Logger) *foreign {
	return &foreign{log: log, since: time.Now(), seen: map[events.Stream]foreignSeen{}}
}

// passed counts one message. The messages of a stream come in order, and again when a view is
// rebuilt.
func (f *foreign) passed(m events.Message) {
	f.mu.Lock()
	s := f.seen[m.Stream]
	if m.Seq <= s.last {
		f.mu.Unlock()
		return
	}
	s.count, s.last = s.count+1, m.Seq
	if !m.At.Before(f.since) {
		s.recent++
	}
	f.seen[m.Stream] = s
	f.mu.Unlock()
	if s.count <= foreignLogged || s.count&(s.count-1) == 0 {
		f.log.Warn("foreign_message", "stream", string(m.Stream), "stream_seq", m.Seq, "subject", m.Subject, "bytes", len(m.Data), "count", s.count,
			"do", "nothing is lost; find out who may publish there: `tenure audit` lists all such messages")
	}
}

// Count returns how many came into a stream since this node started. Older ones, which a new node reads too,
// would raise the alarm again.
func (f *foreign) Count(st events.Stream) uint64 {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.seen[st].recent
}

// replaced logs that a foreign message replaced a mailbox's cursor.
func (f *foreign) replaced(r commands.Replaced) {
	became := "this node knew the cursor, and wrote it again"
	if r.Anew {
		became = "the mailbox starts again at its oldest mail; finished turns are not run again"
	}
	f.log.Error("mailbox_cursor_replaced", "seat", r.Handle, "mailbox", string(r.Mailbox), "stream", string(events.StreamCursor), "stream_seq", r.Seq,
		"became", became, "do", "find out who may publish there")
}
