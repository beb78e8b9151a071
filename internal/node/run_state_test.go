package node_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// expectIssue checks fields of the first issue's conversation half a minute from now, both alone and in the list.
func (d *publishingDesk) expectIssue(fields, pattern string) {
	d.t.Helper()
	d.Advance(30 * time.Second)
	d.graphql(fmt.Sprintf(`{conversation(handle: "dev", conversation: %q) {%s}}`, firstIssue, fields), pattern)
	d.graphql(fmt.Sprintf(`{findConversations(handle: "dev") {edges {node {%s}}}}`, fields), pattern)
}

// expectState also checks that the filters agree.
func (d *publishingDesk) expectState(want string) {
	d.t.Helper()
	d.expectIssue("state", `"state":"`+want+`"`)
	for _, state := range []string{"DONE", "FAILED", "WAITING"} {
		edges := `"edges":\[\]`
		if state == want {
			edges = `"edges":\[\{"node":\{"conversation":"` + firstIssue + `"\}\}\]`
		}
		d.graphql(`{findConversations(state: `+state+`) {edges {node {conversation}}}}`, edges)
	}
}

func (d *publishingDesk) expectJob(fields, pattern string) {
	d.t.Helper()
	d.graphql(fmt.Sprintf(`{job(id: %q) {%s}}`, d.jobs[firstIssue], fields), pattern)
	d.graphql(fmt.Sprintf(`{jobs(first: 1) {edges {node {%s}}}}`, fields), pattern)
}

func TestARunThatFailsLeavesItsConversationFailed(t *testing.T) {
	for name, fail := range map[string]func(*publishingDesk){
		"exit":    func(d *publishingDesk) { d.exit(firstIssue, sandbox.Status{ExitCode: 1}) },
		"timeout": func(d *publishingDesk) { d.Advance(time.Hour) },
		"refused": func(d *publishingDesk) {
			d.failAt(mirrortest.Stage, &job.DeclinedError{Why: "it is protected"})
			d.fix()
		},
	} {
		t.Run(name, func(t *testing.T) {
			atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
				fail(d)
				d.expectState("FAILED")
				d.expectIssue("summary", `"summary":"[^{]`)
				if c := d.completion(job.FinishedID(d.jobs[firstIssue])); c.Outcome != "done" || c.Why != "" {
					t.Errorf("the completion has changed: %+v", c)
				}

				d.on(mirrortest.Stage, nil)
				for range 2 {
					d.comment()
					d.expectState("WORKING")
					d.fix()
					d.expectState("DONE")
				}
				d.graphql(`{week {failedRuns pullRequests}}`, `\{"failedRuns":1,"pullRequests":1\}\]`)
			})
		})
	}
}

func TestATaskThatIsRefusedWithoutAJobHasFailed(t *testing.T) {
	atPlacingDesk(t, func(_ *testing.T, d *placingDesk) {
		d.graphql(`mutation {sendMessage(handle: "dev", type: "task_assigned", id: "m", conversation: "k", data: {text: ""}) {__typename}}`, `__typename`)
		d.graphql(`mutation {sendMessage(handle: "other", type: "task_assigned", id: "m", conversation: "k", data: {outcome: "failed"}) {__typename}}`, `__typename`)
		d.Advance(5 * time.Second)
		d.graphql(`{findConversations(state: FAILED) {edges {node {handle}}}}`, `"edges":\[\{"node":\{"handle":"dev"\}\}\]`)
	})
}

func TestAnIssueIsKnownByItsTitle(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.expectIssue("issueTitle", `"A bug"`)
		d.expectJob("issueTitle", `"A bug"`)

		d.hub.Rename(d.issue, "ada", "An empty basket")
		d.hub.Comment(d.issue, "ada", "Hurry.")
		d.expectIssue("issueTitle unanswered {id}", `"An empty basket","unanswered":\[\{`)

		d.fix()
		d.awaitJob(firstIssue)
		d.expectRunning("b:" + firstIssue)
		d.fix()
		d.expectIssue("state issueTitle", `"DONE","issueTitle":"An empty basket"`)
		d.graphql(`{findConversations(search: "basket") {edges {node {conversation}}}}`, firstIssue)
		if brief := d.lastLaunch("b").Stdin; strings.Contains(brief, "issue_title") {
			t.Errorf("the brief is %s", brief)
		}
	})
}

func TestTheAuthorsErasureRemovesTheTitle(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.fix()
		d.expectState("DONE")
		d.hub.Rename(d.issue, "ada", "Another bug")
		d.hub.Comment(d.issue, "team", "Hurry.")
		d.awaitJob(firstIssue)
		d.expectRunning("b:" + firstIssue)
		d.fix()
		d.expectIssue("issueTitle", `"A bug"`)

		d.graphql(`mutation {erase(sender: "repository:ada", reason: "asked") {__typename}}`, `__typename`)
		d.Advance(2 * time.Minute)
		d.expectIssue("issueTitle", `"issueTitle":null`)
		d.graphql(`{findConversations(search: "bug") {edges {node {conversation}}}}`, `"edges":\[\]`)
	})
}

func TestRunsHaveTheirCostAndDuration(t *testing.T) {
	const usage = "usage {tokens usd exact}"
	spent := sandbox.Status{Stdout: "fix", Usage: []byte(`{"input_tokens":100,"output_tokens":20,"usd":0.25}`)}
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.Advance(time.Minute)
		d.expectJob(usage+" ran retries", `"usage":null,"ran":"PT1M[\d.]+S","retries":0`)

		d.exit(firstIssue, spent)
		d.expectIssue(usage, `"tokens":120,"usd":0.25,"exact":true`)
		d.Advance(10 * time.Minute)
		d.expectJob(usage+" ran", `"tokens":120,"usd":0.25,"exact":true\},"ran":"PT1M[\d.]+S"`)

		first := d.job(firstIssue)
		d.graphql(fmt.Sprintf(`{explainTurn(handle: "dev", eventId: %q) {cost {tokens usd complete} gaps}}`, first.Mail[0].EventIDs[0]),
			`"tokens":120,"usd":0.25,"complete":true\},"gaps":\[\]`)

		d.comment()
		d.expectIssue(usage+" lastRun", `"tokens":120,"usd":0.25,"exact":false\},"lastRun":"`+d.jobs[firstIssue])
		d.exit(firstIssue, spent)
		d.expectIssue(usage, `"tokens":240,"usd":0.5,"exact":true`)

		for _, key := range []string{first.Key, d.job(firstIssue).Key} { // as when newer jobs have displaced them
			if err := d.Conn.Stream("MEMORIES").Purge(t.Context(), d.Subjects.Job("dev", key), 1<<40); err != nil {
				t.Fatal(err)
			}
		}
		d.expectIssue(usage+" lastRun", `"tokens":240,"usd":0.5,"exact":true\},"lastRun":"`+d.jobs[firstIssue])
	})
}

func TestACancelledRunHasNotFailed(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.cancel()
		d.expectState("STOPPED")
		d.graphql(`{week {failedRuns}}`, `\{"failedRuns":0\}\]`)
	})
}

// This is the query with which `job ls` counts that mail.
func TestMailBehindARunIsQueued(t *testing.T) {
	atPlacingDesk(t, func(_ *testing.T, d *placingDesk) {
		for i := range 12 {
			d.graphql(fmt.Sprintf(`mutation {sendMessage(handle: "dev", type: "task_assigned", id: "m%d", conversation: "k%[1]d", data: {text: "Work."}) {__typename}}`, i), `__typename`)
		}
		d.Advance(30 * time.Second)
		d.graphql(`{findConversations(state: QUEUED) {edges {node {unanswered {id}}}}}`, `"id":"m11"`)
	})
}

func TestTheRunOfARenamedSeatKeepsItsCost(t *testing.T) {
	atPlacingDesk(t, func(_ *testing.T, d *placingDesk) {
		d.give("task")
		d.expectRunning("b:task")
		d.exit("task", sandbox.Status{Question: "Which?", Usage: []byte(`{"input_tokens":100}`)})
		d.Advance(30 * time.Second)
		d.revise("handle: dev", "handle: coder")
		d.Advance(time.Minute)
		d.graphql(fmt.Sprintf(`{job(id: %q) {usage {tokens usd}}}`, d.jobs["task"]), `"usage":\{"tokens":100,"usd":null\}`)
	})
}
