package provider

import (
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// Large is the size of a conversation, in bytes, above which a rate limit may be about that request alone. A provider
// that allows 30,000 tokens a minute never takes a request of 40,000, and may say so in the words of any other limit.
const Large = 32 << 10

// largeLimit is the Retry-After that a model has given to large requests. It does not hold for requests of half their
// size or less, or one attachment would silence the model for everybody. A nil largeLimit remembers nothing.
type largeLimit struct {
	mu    sync.Mutex
	size  int // of the smallest request that was told to wait
	until time.Time
	err   *llm.LaterError
}

// quiet returns an *llm.LaterError if a request of that size has to wait.
func (l *largeLimit) quiet(size int, now time.Time) error {
	if l == nil {
		return nil
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !now.Before(l.until) || size <= max(Large, l.size/2) {
		return nil
	}
	later := *l.err
	later.After = l.until.Sub(now)
	return &later
}

// met records that a large request has met a limit.
func (l *largeLimit) met(size int, err *llm.LaterError, now time.Time) {
	if l == nil || err.After <= 0 {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if !now.Before(l.until) || size < l.size {
		l.size = size
	}
	if until := now.Add(min(err.After, maxQuiet)); until.After(l.until) {
		l.until, l.err = until, err
	}
}
