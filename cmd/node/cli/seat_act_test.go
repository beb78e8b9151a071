package cli

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
)

// TestAbandonedMove: the error of a move that came to nothing says where to look for the cause.
func TestAbandonedMove(t *testing.T) {
	t.Parallel()
	body := events.HandoffBody{To: "b:00000001"}
	for want, e := range map[string]events.HandoffAbandoned{
		"seat_target_not_ready in that node's log": {HandoffBody: body, Step: events.StepRequested, Cause: events.AbandonDeadline},
		"abandoned when it was warmed: deadline":   {HandoffBody: body, Step: events.StepWarmed, Cause: events.AbandonDeadline},
	} {
		if got := abandoned(e).Error(); !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q", e.Step, got, want)
		}
	}
}
