// Package retry tries an operation again, after pauses that grow.
package retry

import (
	"context"
	"time"

	"github.com/cenkalti/backoff/v7"
)

// Backoff returns the pauses of one loop, which double from first up to limit. They have no jitter, so that a run in
// virtual time is repeatable. They are not safe for concurrent use.
func Backoff(first, limit time.Duration) *backoff.ExponentialBackOff {
	return &backoff.ExponentialBackOff{InitialInterval: first, Multiplier: 2, MaxInterval: limit}
}

// Sleep reports whether d passed before ctx ended. If both fall on one instant, as they do in virtual time, d has
// passed: the answer must not depend on which goroutine runs first.
func Sleep(ctx context.Context, d time.Duration) bool {
	if ctx.Err() != nil {
		return false
	}
	end := time.Now().Add(d)
	select {
	case <-ctx.Done():
		return !time.Now().Before(end)
	case <-time.After(d):
		return true
	}
}
