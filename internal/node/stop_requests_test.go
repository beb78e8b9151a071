package node_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node"
)

// TestStopRequests: two signals at once make one request.
func TestStopRequests(t *testing.T) {
	t.Parallel()
	var r node.StopRequests
	now := time.Now()
	for _, c := range []struct {
		after time.Duration
		want  int
	}{{0, 1}, {time.Millisecond, 0}, {time.Second, 2}, {node.OneRequest, 3}} {
		now = now.Add(c.after)
		if got := r.Signal(now); got != c.want {
			t.Errorf("%s after the one before: request %d, want %d", c.after, got, c.want)
		}
	}
}
