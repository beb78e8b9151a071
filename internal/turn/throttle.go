package turn

import (
	"errors"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// maxLimitBackoff is the longest pause after a rate limit whose end is not known.
const maxLimitBackoff = 15 * time.Minute

// cautiously is what a finished turn adds to the width of a seat that is near where it last met a limit.
const cautiously = 1.0 / 8

// throttle is how a seat recovers from a provider's rate limit. It waits, starts again with one turn, and doubles its
// width with each round of turns, as TCP's slow start does. From half its earlier width on it grows by an eighth.
type throttle struct {
	epoch     uint64    // of the tenure that waits
	until     time.Time // turns that began before this belong to the same hit
	why       string
	backoff   time.Duration
	width     float64
	threshold float64
}

// hit takes in a turn that met the limit.
func (t *throttle) hit(limit *runner.RateLimitError, began, now time.Time) {
	until := limit.Until
	if !began.Before(t.until) {
		if !until.After(now) {
			t.backoff = timing.Double(t.backoff, limit.Backoff, maxLimitBackoff)
			until = now.Add(t.backoff)
		}
		if t.width > 1 { // else the limit had not ended, which says nothing about the width that it allows
			t.width, t.threshold = 1, t.width/2
		}
	}
	if until.After(t.until) {
		t.until, t.why = until, limit.Error()
	}
}

// passed takes in a turn that ended otherwise. One from before the wait does not show that the limit is over.
func (t *throttle) passed(began time.Time, finished bool) {
	if began.Before(t.until) {
		return
	}
	t.backoff = 0
	if finished && t.width < t.threshold {
		t.width++
	} else if finished {
		t.width += cautiously
	}
}

func (t *throttle) wait(harmless bool) *runner.WaitError {
	why := "a rate or usage limit is reached, and mail waits until " + t.until.UTC().Format(time.RFC3339) + ": " + t.why
	return &runner.WaitError{Until: t.until, Why: why, Harmless: harmless, Yields: true}
}

// rateLimits has the throttles of the seats that have not recovered from a rate limit yet.
type rateLimits struct {
	concurrency func(seat string) int

	mu    sync.Mutex
	seats map[string]*throttle
}

// ended takes in the error of a turn, and turns a *RateLimitError into the outcome that keeps the mail's attempt.
func (l *rateLimits) ended(seat string, epoch uint64, began time.Time, err error) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.seats[seat]
	if t != nil && t.epoch < epoch { // a release ends the wait
		t.epoch, t.until = epoch, time.Time{}
	}
	if limit, hit := errors.AsType[*runner.RateLimitError](err); hit {
		if t == nil {
			t = &throttle{epoch: epoch, width: float64(l.concurrency(seat))}
			l.seats[seat] = t
		}
		t.hit(limit, began, time.Now())
		return t.wait(limit.Idle)
	}
	if t != nil {
		if t.passed(began, err == nil); t.backoff == 0 && t.width >= float64(l.concurrency(seat)) {
			delete(l.seats, seat)
		}
	}
	return err
}

// reserve is a Limit's Reserve.
func (l *rateLimits) reserve(seat string, running int) (release func(), ok bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.seats[seat]
	return nil, t == nil || running < int(t.width)
}
