package broker

import (
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/nats-io/nats.go"
)

// A reader that receives nothing is not always level with the log: its consumer may be
// paused or read from a lagging replica, or messages may be late. So the reader compares
// the broker's heartbeats, which say how far the consumer has looked and how much it has
// sent, with what it received and with the leader's head.

// The leader's head and what a reader receives arrive on different paths.
const (
	// headSettled is how long after the leader has a position a consumer must have
	// looked at it.
	headSettled = 500 * time.Millisecond
	// maxDelay is how long a message may be on its way. A later message says too little
	// about how far the stream has got since.
	maxDelay = 2 * time.Second
	// headsKept cover maxDelay, at one in headSettled.
	headsKept = 8
)

// heads remembers the stream's last positions as its leader reported them, to any caller.
type heads struct {
	newest highest // the highest position that a read or a write has shown

	mu   sync.Mutex
	kept []head // the oldest first, headSettled apart
}

type head struct {
	last uint64
	at   time.Time
}

// reach notes that the stream has that position.
func (h *heads) reach(seq uint64) { h.newest.raise(seq) }

func (h *heads) note(last uint64) {
	h.reach(last)
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	if n := len(h.kept); n > 0 && last < h.kept[n-1].last { // set back, or made anew
		h.kept = nil
		h.newest.Store(last)
	} else if n > 0 && now.Sub(h.kept[n-1].at) < headSettled {
		return
	}
	h.kept = append(h.kept, head{last, now})
	h.kept = h.kept[max(0, len(h.kept)-headsKept):]
}

// before is a position that the leader had that long ago, 0 if none is known.
func (h *heads) before(ago time.Duration) uint64 {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, known := range slices.Backward(h.kept) {
		if time.Since(known.at) >= ago {
			return known.last
		}
	}
	return 0
}

// inTime reports whether the newest message is recent enough to prove that the reader is level.
// That its server had no more proves nothing: the server may lag, and the message may be late.
func (f *follower) inTime() bool {
	return f.batch[len(f.batch)-1].Seq >= max(f.last, f.s.heads.before(maxDelay))
}

// alive handles a heartbeat, and tells the reader when it has fallen behind or is level
// again. If a reader that is behind gets no further for as long as a broker may be silent,
// it returns errAgain: what was sent is lost, or the consumer's server no longer copies the
// stream, as after a write error. The next consumer may be on another server.
func (f *follower) alive(m *nats.Msg) error {
	sent, err1 := strconv.ParseUint(m.Header.Get("Nats-Last-Consumer"), 10, 64)
	looked, err2 := strconv.ParseUint(m.Header.Get("Nats-Last-Stream"), 10, 64)
	if err1 != nil || err2 != nil {
		return nil
	}
	f.sent = sent
	reached, level := f.seen, false
	if f.sent <= f.seen {
		if f.until > 0 && looked >= f.until { // the last messages up to there are gone
			return errFarther
		}
		// A heartbeat says how far the consumer had looked at the heartbeat before.
		reached, level = looked, looked >= max(f.last, f.expected)
		f.expected = f.s.heads.before(headSettled)
	}
	_, silence := vital(f.s.stream)
	switch {
	case level:
		f.stuck = time.Time{}
	case f.stuck.IsZero() || reached != f.reached:
		f.stuck, f.reached = time.Now(), reached
	case time.Since(f.stuck) >= silence:
		return errAgain
	}
	return f.tell(level)
}

// tell says whether the reader is level with the log, where that is news.
func (f *follower) tell(level bool) error {
	switch {
	case len(f.batch) > 0: // nothing more comes just now
		return f.flush(level)
	case level == f.level:
		return nil
	}
	f.level = level
	return f.fn(nil, level)
}
