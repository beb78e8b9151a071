package node_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/node"
)

// In a quietMachine, a command that prints NO_REPLY has made no commit.
type quietMachine struct{ sandbox.Machine }

func (m quietMachine) Read(ctx context.Context, ref sandbox.Ref, file sandbox.File, offset int64) (sandbox.Chunk, error) {
	chunk, err := m.Machine.Read(ctx, ref, file, offset)
	if err == nil && string(chunk.Data) == "NO_REPLY" {
		chunk.Data = nil
	}

	return chunk, err
}

func (d *publishingDesk) useQuietMachines() {
	given := d.given
	d.given = func(g *node.Given) {
		given(g)
		g.SandboxMachine = quietMachine{g.SandboxMachine}
	}

	for _, id := range []string{"b", "c"} {
		d.nodes[id].stop()
		d.join(id, "1")
	}
}

// saidOn returns the bot's comments on an issue or a pull request, a minute from now.
func (d *publishingDesk) saidOn(number int) (said []string) {
	d.Advance(time.Minute)
	d.hub.Do(func() {
		for _, c := range d.hub.Issues[number-1].Comments {
			if c.By == "bot" {
				said = append(said, c.Text)
			}
		}
	})

	return said
}

func (d *publishingDesk) expectIssueToBe(want string) {
	d.t.Helper()
	d.graphql(`{conversation(handle: "dev", conversation: "`+firstIssue+`") {state}}`, want)
}

func TestSilenceOnAnIssuePostsNothingAndEndsNoQuestion(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.useQuietMachines()
		d.exit(firstIssue, sandbox.Status{Stdout: "fix", Question: "Is one enough?"})
		d.expectForge("main+fix", 1)

		for range 2 {
			d.hub.Comment(d.issue, "ada", "@eve, what do you think? https://github.com/user-attachments/assets/a")
			d.awaitJob(firstIssue)
			d.Advance(10 * time.Second)
			d.exit(firstIssue, sandbox.Status{Stdout: "NO_REPLY"})
			d.expectReply(firstIssue, `{"outcome":"done","text":"","silent":true`)

			if said := d.saidOn(2); len(said) != 1 || len(job.Owed(d.job(firstIssue))) > 0 {
				t.Fatalf("the bot said %q, and the job owes %v", said, job.Owed(d.job(firstIssue)))
			}
			d.expectIssueToBe("WAITING")
		}

		d.comment()
		d.exit(firstIssue, sandbox.Status{Stdout: "more"})
		d.expectForge("main+fix+more", 1)
		d.comment()
		d.exit(firstIssue, sandbox.Status{Stdout: "NO_REPLY"})
		d.Advance(time.Minute)
		d.expectIssueToBe("DONE")
	})
}

// The link is looked up in a conversation's last twenty turns, and each run has two.
func TestSilentRunsKeepTheLinkToThePullRequest(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.useQuietMachines()
		d.fix()
		d.expectForge("main+fix", 1)

		for range 11 {
			d.comment()
			d.exit(firstIssue, sandbox.Status{Stdout: "NO_REPLY"})
			d.expectReply(firstIssue, `"silent":true`)
		}

		d.Advance(time.Minute)
		d.graphql(`{conversation(handle: "dev", conversation: "`+firstIssue+`") {pullRequestUrl}}`, `"pullRequestUrl":"http`)
	})
}

func TestAFailedRunsReplyTellsOfAttachments(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.fix()
		d.expectForge("main+fix", 1)
		d.hub.Comment(d.issue, "ada", "See https://github.com/user-attachments/assets/a")
		d.awaitJob(firstIssue)
		d.Advance(10 * time.Second)

		d.exit(firstIssue, sandbox.Status{Stdout: "Output", ExitCode: 1})
		d.expectReply(firstIssue, `The attachments were not passed on to the agent. If it needs one, paste its content into a comment as text.\n\nOutput`)
	})
}

func TestDiscardedChangesAreNoPlainSuccess(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.give("t1")
		d.exit("t1", sandbox.Status{Stdout: "Updated.", Discarded: true})
		d.expectReply("t1", `{"outcome":"done","text":"Updated.","discarded":true}`)
		d.Advance(10 * time.Second)

		d.graphql(`{job(id: "`+d.jobs["t1"]+`") {why}}`, `"The changes to the repository were discarded. With repository.propose`)
		d.graphql(`{conversation(handle: "dev", conversation: "t1") {summary messages {text}}}`, `"summary":"The changes.*were discarded.\\n\\nUpdated.`)
	})
}

func TestAtACapAFinishedRunRepliesAndNothingElseRuns(t *testing.T) {
	for _, concurrency := range []string{"1", "10"} {
		t.Run(concurrency, func(t *testing.T) {
			atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
				d.revise("concurrency: 10", "budget: {tokens: {day: 1k}}\n    concurrency: "+concurrency)
				d.Advance(time.Minute)
				d.failAt(mirrortest.Push, errForgeDown)
				d.exit(firstIssue, sandbox.Status{Stdout: "fix", Usage: []byte(`{"input_tokens":5000}`)})
				d.Advance(10 * time.Second)

				// This mail has waited longer than the result, and has made the seat wait.
				d.hub.SetLabel(d.hub.Add(forgetest.Issue{By: "ada", Title: "Another"}), "ada")
				d.Advance(time.Minute)
				d.on(mirrortest.Push, nil)
				d.Advance(2 * time.Minute)

				if said := d.saidOn(3); len(said) != 1 || !strings.Contains(said[0], "Pushed main+fix") {
					t.Errorf("the pull request has the comments %q", said)
				}

				said := d.saidOn(2)
				if len(said) != 1 || !strings.Contains(said[0], "A spending limit is reached") || !strings.Contains(said[0], "resets at 00:00 UTC on") {
					t.Errorf("the new issue has the comments %q", said)
				}

				d.graphql(`{jobs {totalCount}}`, `:1}`)
				if launches := len(d.machines["b"].Launches()) + len(d.machines["c"].Launches()); launches != 1 {
					t.Errorf("there were %d launches", launches)
				}
			})
		})
	}
}

func TestACapHoldsTheResumesThatItCounts(t *testing.T) {
	for name, revised := range map[string]string{
		"a cap of turns": "budget: {turns: {day: 2}}\n    runner: {sandbox: {}}",
		"another runner": "budget: {tokens: {day: 1k}}\n    runner: {exec: [\"true\"]}",
	} {
		t.Run(name, func(t *testing.T) {
			atPlacingDesk(t, func(t *testing.T, d *placingDesk) {
				d.revise("concurrency:", "budget: {turns: {day: 2}}\n    concurrency:")
				d.give("t1")
				d.expectRunning("b:t1")
				d.revise("runner: {sandbox: {}}", revised)
				d.Advance(time.Minute)

				d.exit("t1", sandbox.Status{Stdout: "done", Usage: []byte(`{"input_tokens":5000}`)})
				d.Advance(time.Minute)
				if j := d.job("t1"); j.State != events.JobReady || j.Attempts > 0 {
					t.Errorf("the job is %s after %d attempts", j.State, j.Attempts)
				}
			})
		})
	}
}
