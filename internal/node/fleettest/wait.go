package fleettest

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/poll"
)

// Patiently is how long a test waits for what an idle machine does well within limit:
// one that is busy with other tests is several times slower.
func Patiently(limit time.Duration) time.Duration { return 5 * limit }

// Eventually waits patiently until ok holds, looking each 20 ms: hosts tell of no edge
// from outside, and what they hold is asked for.
func Eventually(tb testing.TB, limit time.Duration, what string, ok func() bool) time.Duration {
	tb.Helper()
	return poll.Until(tb, Patiently(limit), 20*time.Millisecond, what, ok)
}
