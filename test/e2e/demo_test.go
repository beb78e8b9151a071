package e2e_test

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// TestDemoTeam: one mail to the demo company travels over all of its seats. Its press has no paper at first, so
// the turn that prints is tried again until it has. Then no mail is left that could start a turn.
func TestDemoTeam(t *testing.T) {
	t.Parallel()
	node := startIsolating(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0")
	node.must(nil, "send", "lead", "--data", `{"text":"hello"}`)
	node.await(time.Minute, `msg=turn_failed .*seat=ops .*tenure seat logs ops`)
	node.awaitStderr("ops", "out of paper")
	node.awaitStderr("support", "delivers the poster: HELLO")

	logged, _ := node.Log.From(0)
	var did []string
	for _, line := range logged {
		if m := regexp.MustCompile(`msg=turn_started seat=(\S+) .* attempt=1 `).FindStringSubmatch(line); m != nil && m[1] != "support" { // which has a schedule too
			did = append(did, m[1])
		}
	}
	seats := []string{"lead", "writer", "reviewer", "lead", "reviewer", "ops", "support"}
	if !slices.Equal(append(did, "support"), seats) {
		t.Errorf("turns of %v, want %v", did, seats)
	}
	fleettest.Eventually(t, time.Minute, "no mail waits", func() bool {
		return !slices.ContainsFunc(seats, func(seat string) bool { return node.must(nil, "inbox", "ls", seat, "-o", "jsonl") != "" })
	})
}

// TestDemoWorksByItself: the schedule leads to a task, an approval and usage. Nothing piles up while the owner is
// away, and either decision closes the task.
func TestDemoWorksByItself(t *testing.T) {
	t.Parallel()
	node := startIsolating(t, "dev", "--ephemeral", "--listen", "127.0.0.1:0")
	count := func(args string) int { return strings.Count(node.must(nil, strings.Fields(args+" -o jsonl")...), "\n") }
	node.awaitStderr("support", "asks the owner to approve")
	for _, c := range [][2]string{{"deny", "dropped"}, {"approve", "done"}} {
		node.must(nil, "schedule", "run", "support", "complaints", "--wait")
		var list struct{ Jobs []apiJob }
		fleettest.Eventually(t, time.Minute, "an approval waits", func() bool {
			node.must(&list, "job", "ls", "--for", "owner", "-o", "json")
			return len(list.Jobs) > 0
		})
		if tasks := count("task ls --state open") + count("task ls --state doing"); len(list.Jobs) != 1 || tasks != 1 {
			t.Fatalf("%d approvals and %d tasks wait, want one each", len(list.Jobs), tasks)
		}
		node.must(nil, "job", c[0], list.Jobs[0].ID)
		if j := node.jobEnd(list.Jobs[0].ID); count("task ls --state "+c[1]) != 1 {
			t.Errorf("no task is %s after %s", c[1], j.raw)
		}
	}
	node.awaitStderr("support", "delivers the poster: SUMMER SALE")
	if u := node.usage("support"); u.USD == 0 {
		t.Errorf("got the usage %+v", u)
	}
}
