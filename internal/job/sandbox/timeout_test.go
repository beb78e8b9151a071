package sandbox_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

func TestLocalCommandEndsAtItsTimeout(t *testing.T) {
	n, ref := startNode(t, t.TempDir(), true), shell("exec tail -f /dev/null")
	ref.Spec.Timeout = events.MillisOf(50 * time.Millisecond)
	start(t, n, ref, sandbox.Input{})
	if s := pollUntil(t, n, ref, ended); s.State != sandbox.Missing || !strings.Contains(s.Why, "did not exit within 50ms") {
		t.Errorf("got %+v", s)
	}
}
