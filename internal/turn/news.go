package turn

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// news is what an inbox knows of mail that it has not read. Each message is announced with its position,
// so that an inbox which has read up to there need not ask the log whether there is more.
type news struct {
	heard atomic.Uint64 // the newest position that was announced
	announced
	lost atomic.Bool // an announcement may have been lost, or is of another stream

	// Of the loop.
	head    *events.Message // the first unread message, if it was peeked at
	noted   uint64          // the value of heard that refresh saw last
	follows bool            // it has found nothing newer in the log, and heard of all mail since
	caught  bool            // the last read found nothing newer
	woken   bool            // by a wake-up, since caught
	listed  bool            // its count has read to the end of the log, and it has heard of all mail since
}

// hear takes in that a message was stored. One that is not behind the one before is of
// another life of the stream.
func (n *news) hear(w events.Wake) {
	if n.heard.Swap(w.Seq) >= w.Seq {
		n.forget()
		n.lost.Store(true)
		return
	}
	if w.Message != nil && w.Before > 0 { // 0 also means that the server could not read the message before
		n.add(w)
	}
}

// maxAnnounced bounds the bytes of announced messages that a mailbox keeps until it reads them.
const maxAnnounced = 2 << 20

// announced has the messages that were announced with their data, until they are read.
type announced struct {
	mu    sync.Mutex
	whole []events.Wake // ascending
	bytes int
	all   bool // else only the newest is kept, since one turn at a time may leave the others unread for long
}

func (a *announced) add(w events.Wake) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.all {
		a.whole, a.bytes = nil, 0
	}
	if a.bytes < maxAnnounced {
		a.whole, a.bytes = append(a.whole, w), a.bytes+sizeOf(w.Message)
	}
}

func (a *announced) forget() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.whole, a.bytes = nil, 0
}

func (a *announced) keepAll(all bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.all = all
}

// after returns the first message behind seq if it was announced whole. Then the log need not be read.
func (a *announced) after(seq uint64) (msg events.Message, told bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for len(a.whole) > 0 && a.whole[0].Before <= seq && !told {
		w := a.whole[0]
		a.whole[0], a.whole, a.bytes = events.Wake{}, a.whole[1:], a.bytes-sizeOf(w.Message)
		if told = w.Seq > seq; told {
			msg = *w.Message
		}
	}
	return msg, told
}

// level is a moment at which an inbox had read all its mail. No earlier holder has worked on what came later.
type level struct {
	at   time.Time // zero: that has not happened yet
	read uint64
}

// came reports whether the message at seq came later.
func (l level) came(seq uint64) bool { return !l.at.IsZero() && seq > l.read }

// look makes the inbox read the log even if nothing was announced.
func (n *news) look() {
	n.follows, n.caught, n.woken = false, false, true
	n.listed = false
}

// refresh takes in what was announced to a mailbox that has read up to read.
func (n *news) refresh(read uint64) {
	heard := n.heard.Load()
	switch {
	case n.lost.Swap(false):
		n.look()
		n.head = nil
	case heard != n.noted && heard > read:
		n.caught, n.woken = false, true
	}
	n.noted = heard
	if n.head != nil && n.head.Seq <= read {
		n.head = nil
	}
}

// none says that nothing is known to be behind seq.
func (n *news) none(seq uint64) bool { return n.caught || n.follows && seq >= n.heard.Load() }
