package broker

import (
	"time"

	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// MomentsKept is how far back Since can tell; what is older than that has expired.
const MomentsKept = time.Minute

// Moment is a point in time that two machines can compare without comparing their clocks:
// it is told by the log that both read.
type Moment struct {
	Position uint64 `json:"position"` // the log's newest event known then
	Known    int64  `json:"known_ms"` // for how long it was known then, at least
}

// Moments says when it is, and how long ago a moment was; *LogClock does.
type Moments interface {
	// Now is false while nothing is known of the log.
	Now() (Moment, bool)
	// Since is the most that can have passed since m; false when that is not known.
	Since(m Moment) (atMost time.Duration, known bool)
}

// question is what the log's leader had when it was asked.
type question struct {
	last uint64
	at   clock.Instant // before it was asked
}

// Now implements Moments.
func (c *LogClock) Now() (Moment, bool) {
	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.kept) == 0 {
		return Moment{}, false
	}
	head := c.kept[len(c.kept)-1]
	return Moment{head.pos, clock.TakerElapsed(head.at, now).Milliseconds()}, true
}

// Since implements Moments. UnseenFor proves that an event is old, Since that one is young:
// an event that the leader did not have when it was asked was written later. A process
// that was paused, or cannot reach the leader, has not asked lately, so the age that it
// computes is large.
func (c *LogClock) Since(m Moment) (atMost time.Duration, known bool) {
	now := c.now()
	c.mu.Lock()
	defer c.mu.Unlock()
	for i := len(c.questions) - 1; i >= 0; i-- {
		if q := c.questions[i]; q.last < m.Position {
			written := clock.HolderElapsed(q.at, now)
			return max(0, written-time.Duration(m.Known)*time.Millisecond), true
		}
	}
	return 0, false
}

// answered notes what the leader had last when it was asked. The caller holds c.mu.
func (c *LogClock) answered(q question) {
	if n := len(c.questions); n > 0 && c.questions[n-1].last == q.last {
		c.questions[n-1] = q
	} else {
		c.questions = append(c.questions, q)
	}
	for len(c.questions) > 1 && clock.HolderElapsed(c.questions[1].at, q.at) > MomentsKept {
		c.questions = c.questions[1:]
	}
}
