package e2e_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
)

const (
	editRequest = `^tenure PATCH .*/issues/comments/\d+$`

	nightlySchedule = `    schedules: [{name: nightly, cron: "0 3 1 1 *", data: {text: "run: echo newer >deps; gate nightly; echo Updated."}}]` + "\n"
)

// TestForgeStatusAndProposalSurviveKills: whichever request the holder dies at, an issue has one status comment, which comes to
// its end, and a nightly task has one pull request.
func TestForgeStatusAndProposalSurviveKills(t *testing.T) {
	f := newForgeFleet(t)
	company := strings.Replace(f.company(), "label: agent", "label: agent, status: true, propose: true", 1)
	f.start(company+nightlySchedule, "--coordination-lease-ttl-seconds", "6")

	issues := []int{f.killAtFirstStatuses(), f.killAtLastStatus()}

	kills := slices.DeleteFunc(slices.Clone(publishingKills), func(k publishingKill) bool { return k.staged || k.request == commentRequest })
	kills = append(kills, publishingKill{name: "after the search for the pull request", request: `^tenure GET .*/pulls`, arrives: true})
	for _, kill := range kills {
		f.killAtProposal(kill)
	}

	f.finish()
	f.wantPulls(len(issues) + len(kills))
	for _, issue := range issues {
		f.awaitStatus(issue, "**finished**")
	}
}

// killAt ends the holder while it waits for the answer to a request. It returns a trap for a request of its successor, unless
// next is "".
func (f *forgeFleet) killAt(trap *forgeTrap, arrives bool, next string) (nextTrap *forgeTrap) {
	f.t.Helper()
	trap.await()
	holder, epoch := tenureOf(f.t, f.nodes, "dev")
	f.t.Logf("killing %s at %s; it arrives: %t", holder, forgeLine(trap.request), arrives)
	if arrives {
		if answer := trap.deliver(); answer.Code >= http.StatusInternalServerError {
			f.t.Fatalf("Gitea answered %d: %s", answer.Code, answer.Body)
		}
	}

	f.nodes[holder].Kill()
	trap.answer <- nil
	if next != "" {
		nextTrap = f.trap(next, nil)
	}

	f.awaitSuccessor(epoch)
	f.run(holder, f.nodes[holder].Cmd.Args[1:])

	return nextTrap
}

// killAtFirstStatuses kills a holder before and after the comment's creation, and before and after an edit.
func (f *forgeFleet) killAtFirstStatuses() (issue int) {
	f.via.must(nil, "seat", "pause", "dev", "--reason", "a test")
	creation := f.trap(commentRequest, nil)
	issue = f.label("first", "run: echo first >work")

	f.killAt(f.killAt(creation, false, commentRequest), true, "")
	f.awaitStatus(issue, "**queued**, because the agent is paused")

	edit := f.trap(editRequest, nil)
	f.via.must(nil, "seat", "resume", "dev")
	f.killAt(f.killAt(edit, false, editRequest), true, "")

	f.awaitReply(f.awaitPull(issue).Number, 1, "Pushed")
	f.awaitStatus(issue, "**finished**")
	f.forge.Must("ada", "PATCH", fmt.Sprint("issues/", issue), map[string]string{"state": "closed"}, nil)

	return issue
}

// killAtLastStatus leaves the last edit to a holder that never finds the issue in its list.
func (f *forgeFleet) killAtLastStatus() (issue int) {
	gate := f.trap("^last", nil)
	issue = f.label("last", "run: echo last >work; gate last")
	gate.await()
	f.awaitStatus(issue, "**running**")

	edit := f.trap(fmt.Sprintf(`^tenure PATCH .*/issues/comments/%d$`, f.statuses(issue)[0].ID), nil)
	gate.pass()
	edit.await()
	f.awaitPull(issue)
	f.forge.Must("ada", "PATCH", fmt.Sprint("issues/", issue), map[string]string{"state": "closed"}, nil)

	f.killAt(edit, false, "")
	f.awaitStatus(issue, "**finished**")

	return issue
}

func (f *forgeFleet) killAtProposal(kill publishingKill) {
	f.awaitIdle()
	gate := f.trap("^nightly", nil)
	f.via.must(nil, "schedule", "run", "dev", "nightly")
	gate.await()

	var open struct{ Jobs []forgeJob }
	f.via.must(&open, "job", "ls", "-o", "json")
	branch := "tenure/dev/" + open.Jobs[0].ID

	trap := f.trap(kill.request, nil)
	gate.pass()
	f.killAt(trap, kill.arrives, "")

	f.await("there is a pull request after the kill "+kill.name, func() bool { return f.forge.API("ada", "GET", "pulls/main/"+branch, nil, nil) == nil })
	f.wantFile(branch, "deps", "newer\n")
}

type forgeComment struct {
	ID   int64
	Body string
}

func (f *forgeFleet) statuses(issue int) (comments []forgeComment) {
	f.forge.Must("ada", "GET", fmt.Sprintf("issues/%d/comments", issue), nil, &comments)
	return slices.DeleteFunc(comments, func(c forgeComment) bool { return !strings.Contains(c.Body, "<!-- tenure:status ") })
}

// awaitStatus waits until the issue's only status comment has a text.
func (f *forgeFleet) awaitStatus(issue int, text string) {
	f.t.Helper()
	f.await(fmt.Sprintf("the status of issue %d says %s", issue, text), func() bool {
		statuses := f.statuses(issue)
		if len(statuses) > 1 {
			f.t.Fatalf("issue %d has the status comments %+v", issue, statuses)
		}

		return len(statuses) == 1 && strings.Contains(statuses[0].Body, text)
	})
}
