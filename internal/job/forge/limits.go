package forge

import (
	"context"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/internal/lib/retryafter"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

const (
	// GitHub allows 900 requests a minute, whatever their answers. These allow 540.
	perSecond = 8
	burst     = 60

	maxLimited    = time.Hour
	maxCached     = 16384
	maxCacheBytes = 64 << 20
)

// A limit is shared by all requests with one secret.
type limit struct {
	pace *rate.Limiter

	mu        sync.Mutex
	notBefore time.Time
}

func newLimit(gitea bool) *limit {
	if gitea {
		return &limit{pace: rate.NewLimiter(rate.Inf, 0)}
	}
	return &limit{pace: rate.NewLimiter(perSecond, burst)}
}

func (l *limit) await(ctx context.Context) error {
	l.mu.Lock()
	until := l.notBefore
	l.mu.Unlock()

	if time.Now().Before(until) {
		return &LimitError{until}
	}

	err := l.pace.Wait(ctx)
	if err != nil { // Wait fails early if the deadline is too near, and floodable must see it pass
		<-ctx.Done()
	}

	return err
}

func (l *limit) reached(wait time.Duration) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.notBefore = timing.Later(l.notBefore, time.Now().Add(wait))

	return &LimitError{l.notBefore}
}

// limitedFor returns how long to wait after a failure, or 0 if that is no rate limit.
func limitedFor(status int, h http.Header, message string, now time.Time) time.Duration {
	if status != http.StatusForbidden && status != http.StatusTooManyRequests {
		return 0
	}
	bounded := func(d time.Duration) time.Duration { return min(max(d, 0), maxLimited) + time.Second }
	if wait, ok := retryafter.Parse(h, now, maxLimited); ok {
		return bounded(wait)
	}

	if date, err := http.ParseTime(h.Get("Date")); err == nil { // the reset is on the forge's clock
		now = date
	}
	if reset, err := strconv.ParseInt(h.Get("X-Ratelimit-Reset"), 10, 64); err == nil && h.Get("X-Ratelimit-Remaining") == "0" {
		return bounded(time.Unix(reset, 0).Sub(now))
	}
	if status == http.StatusTooManyRequests || strings.Contains(strings.ToLower(message), "rate limit") {
		return time.Minute
	}

	return 0
}

// A cache keeps the answers that have an ETag, because GitHub does not count a request whose answer is unchanged.
type cache struct {
	answers *lru.Cache[string, answer]

	mu    sync.Mutex // held while answers are added or removed
	bytes int
}

func newCache() *cache {
	c := new(cache)
	c.answers, _ = lru.NewWithEvict(maxCached, func(_ string, a answer) { c.bytes -= len(a.body) }) // only a size below 1 fails
	return c
}

func (c *cache) add(key string, a answer) {
	c.mu.Lock()
	defer c.mu.Unlock()

	c.answers.Remove(key)
	c.answers.Add(key, a)
	c.bytes += len(a.body)
	for c.bytes > maxCacheBytes {
		c.answers.RemoveOldest()
	}
}
