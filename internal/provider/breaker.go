package provider

import (
	"sync"
	"time"

	"github.com/seat-tenure/tenure/openai"
)

// How long a model that has failed is passed over for its fallbacks. The time doubles with each probe that fails.
const (
	minBackoff = 5 * time.Second
	maxBackoff = time.Minute
)

// maxQuiet bounds how long a Retry-After keeps a node from asking, since somebody may raise the limit meanwhile.
const maxQuiet = 15 * time.Minute

// breaker is the circuit breaker of one model on one node. A nil breaker is always closed.
type breaker struct {
	mu      sync.Mutex
	failure *openai.LaterError // nil while it is closed
	since   time.Time          // when the backoff last grew; requests that began earlier tell nothing new
	backoff time.Duration
	probe   time.Time          // when the next request may try the model
	until   time.Time          // when its Retry-After ends
	limit   *openai.LaterError // that named until
}

// admits reports whether a request that has a fallback should try the model. While the breaker is open, that is one
// request for each backoff.
func (b *breaker) admits(now time.Time) bool {
	if b == nil {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.failure == nil {
		return true
	}
	if now.Before(b.probe) {
		return false
	}
	b.probe = now.Add(b.backoff)
	return true
}

// quiet returns an *openai.LaterError until the model's Retry-After has passed.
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

// failed records the failure of a request, and reports whether that opened the breaker.
func (b *breaker) failed(err *openai.LaterError, began, now time.Time) (opened bool) {
	if b == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	opened, b.failure = b.failure == nil, err
	if opened || !began.Before(b.since) {
		b.since, b.backoff = now, min(max(minBackoff, 2*b.backoff), maxBackoff)
		b.probe = now.Add(b.backoff)
	}
	if until := now.Add(min(err.After, maxQuiet)); err.After > 0 && !err.Refused && until.After(b.until) {
		b.limit, b.until, b.probe = err, until, until
	}
	return opened
}

// succeeded records an answer, and reports whether that closed the breaker.
func (b *breaker) succeeded(began time.Time) (closed bool) {
	if b == nil {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.failure == nil || began.Before(b.since) {
		return false
	}
	b.failure, b.backoff = nil, 0
	return true
}
