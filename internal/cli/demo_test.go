package cli

import (
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/process/fleettest"
)

// TestDemoTeam: one mail to the demo company travels over all of its seats. Its press has no paper at first, so
// the turn that prints is tried again until it has. Then no mail is left that could start a turn.
func TestDemoTeam(t *testing.T) {
	t.Parallel()
	node := startNode(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0")
	node.must(nil, "send", "lead", "--data", `{"text":"hello"}`)
	node.await(time.Minute, `msg=turn_failed .*seat=ops .*out of paper`)
	node.await(time.Minute, `msg=turn_completed .*seat=support`)

	logged, _ := node.logs.From(0)
	var did []string
	for _, line := range logged {
		if m := regexp.MustCompile(`msg=turn_started seat=(\S+) .* attempt=1 `).FindStringSubmatch(line); m != nil {
			did = append(did, m[1])
		}
	}
	seats := []string{"lead", "writer", "reviewer", "lead", "reviewer", "ops", "support"}
	if !slices.Equal(did, seats) {
		t.Errorf("turns of %v, want %v", did, seats)
	}
	fleettest.Eventually(t, time.Minute, "no mail waits", func() bool {
		return !slices.ContainsFunc(seats, func(seat string) bool { return node.must(nil, "inbox", "ls", seat, "-o", "jsonl") != "" })
	})
}
