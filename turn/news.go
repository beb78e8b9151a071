package turn

import (
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// news is what an inbox knows of mail that it has not read. Each message is announced with its position,
// so that an inbox which has read up to there need not ask the log whether there is more.
type news struct {
	heard atomic.Uint64               // the newest position that was announced
	whole atomic.Pointer[events.Wake] // the newest message that was announced with its data, until it is read
	lost  atomic.Bool                 // an announcement may have been lost, or is of another stream

	// Of the loop.
	head    *events.Message // the first unread message, if it was peeked at
	noted   uint64          // the value of heard that refresh saw last
	follows bool            // it has found nothing newer in the log, and heard of all mail since
	caught  bool            // the last read found nothing newer
	woken   bool            // by a wake-up, since caught
}

// hear takes in that a message was stored. One that is not behind the one before is of
// another life of the stream.
func (n *news) hear(w events.Wake) {
	if n.heard.Swap(w.Seq) >= w.Seq {
		n.whole.Store(nil)
		n.lost.Store(true)
		return
	}
	if w.Message != nil && w.Before > 0 { // 0 also means that the server could not read the message before
		n.whole.Store(&w)
	}
}

// after returns the first message behind seq if it was announced whole. Then the log need not be read.
func (n *news) after(seq uint64) (events.Message, bool) {
	w := n.whole.Load()
	if w == nil || w.Before > seq || w.Seq <= seq {
		return events.Message{}, false
	}
	n.whole.CompareAndSwap(w, nil)
	return *w.Message, true
}

// level is a moment at which an inbox had read all its mail. No earlier holder has worked on what came later.
type level struct {
	at   time.Time // zero: that has not happened yet
	read uint64
}

// came reports whether the message at seq came later.
func (l level) came(seq uint64) bool { return !l.at.IsZero() && seq > l.read }

// look makes the inbox read the log even if nothing was announced.
func (n *news) look() { n.follows, n.caught, n.woken = false, false, true }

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
