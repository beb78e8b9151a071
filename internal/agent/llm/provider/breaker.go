package provider

import (
	"sync"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// maxFailures is how many requests in a row must fail before a model is passed over for its fallbacks. Among many requests
// some always do.
const maxFailures = 5

// How long it is passed over. The time doubles with each probe that fails.
const (
	minBackoff = 5 * time.Second
	maxBackoff = time.Minute
)

// warnEvery spaces out the warnings of a model that fails now and then.
const warnEvery = time.Minute

// maxQuiet bounds how long a Retry-After keeps a node from asking, since somebody may raise the limit meanwhile.
const maxQuiet = 15 * time.Minute

// breaker is the circuit breaker of one model on one node. A nil breaker is always closed.
type breaker struct {
	mu       sync.Mutex
	failures int           // in a row
	backoff  time.Duration // 0 while it is closed
	since    time.Time     // when the backoff last grew; requests that began earlier tell nothing new
	probe    time.Time     // when the next request may try the model

	until time.Time       // when its Retry-After ends
	limit *llm.LaterError // that named until

	warnedAt time.Time
	warned   bool // and no answer has come since
}

// admits reports whether a request that has a fallback should try the model. While the breaker is open, that is one
// request for each backoff.
func (b *breaker) admits(now time.Time) bool {
	if b == nil {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.backoff == 0 {
		return true
	}
	if now.Before(b.probe) {
		return false
	}
	b.probe = now.Add(b.backoff)
	return true
}

// quiet returns an *llm.LaterError until the model's Retry-After has passed.
func (b *breaker) quiet(now time.Time) error {
	if b == nil {
		return nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !now.Before(b.until) {
		return nil
	}
	later := *b.limit
	later.After = b.until.Sub(now)
	return &later
}

// failed records the failure of a request, and reports whether it deserves a warning.
func (b *breaker) failed(err *llm.LaterError, began, now time.Time) (warn bool) {
	if b == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.failures++; b.failures >= maxFailures && (b.backoff == 0 || !began.Before(b.since)) {
		b.since, b.backoff = now, timing.Double(b.backoff, minBackoff, maxBackoff)
		b.probe = now.Add(b.backoff)
	}
	if until := now.Add(min(err.After, maxQuiet)); err.After > 0 && !err.Refused && until.After(b.until) {
		b.limit, b.until, b.probe = err, until, until
	}
	if warn = !b.warned && now.Sub(b.warnedAt) >= warnEvery; warn {
		b.warned, b.warnedAt = true, now
	}
	return warn
}

// succeeded records an answer, and reports whether it ends a failure that was warned of.
func (b *breaker) succeeded(began time.Time) (recovered bool) {
	if b == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if began.Before(b.since) {
		return false
	}
	b.failures, b.backoff = 0, 0
	if recovered = b.warned && !began.Before(b.warnedAt); recovered {
		b.warned = false
	}
	return recovered
}
