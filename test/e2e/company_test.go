package e2e_test

import (
	"fmt"
	"maps"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/fleettest"
)

// quietTeam writes a company with the seats of the demo, which echo and send nothing.
func quietTeam(t *testing.T) string {
	t.Helper()
	return companyFile(t, "company.yaml", seatLine("lead", ""), seatLine("writer", ""), seatLine("reviewer", ""), seatLine("support", ""), seatLine("ops", ""))
}

// revisions is the revision that each node of a fleet says it has applied.
func revisions(p *running) map[string]int {
	var fleet struct {
		Nodes []struct {
			ID              string
			CompanyRevision int
		}
	}
	p.must(&fleet, "fleet", "-o", "json")
	got := map[string]int{}
	for _, n := range fleet.Nodes {
		got[n.ID] = n.CompanyRevision
	}
	return got
}

// TestCompanyApplyOnAFleet follows an apply through a fleet of two processes: it
// is made on one node, both say that they have it, the seat that was removed is
// given up for that reason and its mail is kept, the added one is claimed and
// works, the one that is placed elsewhere goes there; a second apply over the old
// revision is refused and told which is in force; and a node that is restarted
// with the file that it was started with undoes nothing (P5, R1, H4, U2).
func TestCompanyApplyOnAFleet(t *testing.T) {
	t.Parallel()
	url := externalBroker(t)
	first := companyFile(t, "company.yaml", seatLine("lead", ", placement: {node: a}"), seatLine("writer", ", placement: {node: a}"))
	a, b := startFleetNode(t, "a", url, first), startFleetNode(t, "b", url, first)
	a.awaitHeld(0, 2, 30*time.Second)
	fleettest.Eventually(t, 30*time.Second, "b knows both nodes", func() bool {
		_, _, code := b.tenure("seat", "ls") // it fails until b has read the event log
		return code == exitcode.Fine && maps.Equal(revisions(b), map[string]int{"a": 1, "b": 1})
	})

	second := companyFile(t, "second.yaml", seatLine("lead", ", placement: {node: b}"), seatLine("editor", ""))
	var diff model.ApplyResult
	b.must(&diff, "company", "diff", second, "-o", "json")
	if fmt.Sprint(diff.Added, diff.Removed, diff.Moved, diff.Revision) != "[editor] [writer] [lead] <nil>" {
		t.Errorf("the diff is %+v", diff)
	}
	markA, markB := a.mark(), b.mark()
	b.must(nil, "company", "apply", second, "--expected-revision", "1", "--reason", "an editor")
	gone := a.awaitFrom(markA, 30*time.Second, `msg=seat_released_role_gone .*seat=writer`)
	if gone == "" {
		t.Error("the removed seat was not given up for that")
	}
	b.awaitFrom(markB, 30*time.Second, `msg=seat_attached .*seat=lead`)
	b.must(nil, "send", "editor", "--wait")
	fleettest.Eventually(t, 30*time.Second, "both nodes say that they have revision 2", func() bool {
		got := revisions(a)
		return got["a"] == 2 && got["b"] == 2
	})
	if _, stderr, code := a.tenure("send", "writer"); code != exitcode.Failed || !strings.Contains(stderr, "the company has no seat") {
		t.Errorf("mail to a removed seat: %d %s", code, stderr)
	}

	_, stderr, code := a.tenure("company", "apply", first, "--expected-revision", "1", "--reason", "the old one")
	if code != exitcode.Failed || !strings.Contains(stderr, "revision 2 is in force") {
		t.Errorf("a stale apply ended with %d:\n%s", code, stderr)
	}
	want, err := os.ReadFile(first)
	if err != nil {
		t.Fatal(err)
	}
	if shown, _, _ := a.tenure("company", "show", "--revision", "1"); shown != string(want) {
		t.Errorf("revision 1 is shown as\n%s\nwant\n%s", shown, want)
	}
	list, _, _ := a.tenure("company", "revisions")
	if !regexp.MustCompile(`(?s)REVISION.*\n2 .* local +an editor\n1 .* start:[ab] +the node was started with \S+company.yaml\n`).MatchString(list) {
		t.Errorf("the revisions are\n%s", list)
	}

	if code := a.stop(); code != 0 {
		t.Fatalf("a ended with %d", code)
	}
	again := startFleetNode(t, "a", url, first)
	again.await(30*time.Second, `msg=company_file_superseded .*revision=2`)
	fleettest.Eventually(t, 30*time.Second, "the restarted node has revision 2", func() bool { return revisions(b)["a"] == 2 })
}

// TestRunnerChangesWhileATurnRuns proves that a turn in flight ends on the runner
// that it began with, that the next one has the new runner, and that the seat
// stays where it is, under its tenure. Both revisions have the same failover, since a change of it would end the tenure.
func TestRunnerChangesWhileATurnRuns(t *testing.T) {
	t.Parallel()
	dir, url := fleettest.AgentDir(t), externalBroker(t)
	a := startFleetNode(t, "a", url, fleettest.Gated(t, "calls", dir))
	a.awaitHeld(0, 2, 30*time.Second)
	a.must(nil, "send", "worker", "--id", "old")
	a.await(30*time.Second, `msg=turn_started .*event=old`)
	fleettest.AwaitNote(t, dir, "worker call 1 epoch 1")

	a.must(nil, "company", "apply", companyFile(t, "echo.yaml", seatLine("worker", ", failover: patient"), seatLine("sink", "")), "--reason", "it echoes from now on")
	fleettest.Eventually(t, 30*time.Second, "the node has revision 2", func() bool { return revisions(a)["a"] == 2 })
	fleettest.OpenGate(t, dir, 1)
	var first, next completionJSON
	a.must(&first, "send", "worker", "--id", "old", "--wait", "-o", "json")
	if all := fleettest.Notes(t, dir); !strings.Contains(all, "worker done epoch 1") || first.Completion.Attempts != 1 {
		t.Errorf("the turn in flight ended after %d attempts; the program noted:\n%s", first.Completion.Attempts, all)
	}
	before := fleettest.Notes(t, dir)
	a.must(&next, "send", "worker", "--id", "new", "--wait", "-o", "json")
	if all := fleettest.Notes(t, dir); all != before || next.Completion.Outcome != "done" || next.Completion.Epoch != "1" {
		t.Errorf("the next turn ended %+v; the program noted besides:\n%s", next.Completion, strings.TrimPrefix(all, before))
	}
}
