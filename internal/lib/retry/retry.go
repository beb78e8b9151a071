// Package retry tries an operation again, after pauses that grow.
package retry

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// Pauses are the pauses of one loop. They are not safe for concurrent use.
type Pauses struct{ last, first, limit time.Duration }

// Backoff returns pauses that double from first up to limit.
func Backoff(first, limit time.Duration) *Pauses { return &Pauses{first: first, limit: limit} }

// NextBackOff returns the next pause.
func (p *Pauses) NextBackOff() time.Duration {
	p.last = timing.Double(p.last, p.first, p.limit)
	return p.last
}

// Reset makes the pauses begin again with the first.
func (p *Pauses) Reset() { p.last = 0 }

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
