package node_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// proposingDesk is a publishingDesk whose role has propose. It begins with the task t1 running on c.
type proposingDesk struct{ *publishingDesk }

func atProposingDesk(t *testing.T, test func(*testing.T, proposingDesk)) {
	t.Helper()
	atPublishingDesk(t, func(t *testing.T, desk *publishingDesk) {
		d := proposingDesk{desk}
		d.doc = strings.Replace(d.doc, "poll: 5s", "poll: 5s, propose: true", 1)
		d.revise("retries: 1", "retries: 1, checkpoint: 5s")
		d.give("t1")
		d.expectRunning("b:"+firstIssue, "c:t1")
		test(t, d)
	})
}

func (d proposingDesk) branch() string { return "tenure/dev/" + d.jobs["t1"] }

func (d proposingDesk) change() { d.exit("t1", sandbox.Status{Stdout: "deps"}) }

// ask ends the launch with the commit "half" and a question.
func (d proposingDesk) ask() {
	d.exit("t1", sandbox.Status{Stdout: "half", Question: "Also Go?"})
	d.Until(func() bool { return d.job("t1").State == events.JobWaiting })
}

func (d proposingDesk) answer() {
	d.mutate(`answerJob(id: %q, text: "Yes.")`, d.jobs["t1"])
	d.Advance(10 * time.Second)
}

// expectProposal checks the task's branch and the number of pull requests, a minute from now.
func (d proposingDesk) expectProposal(head string, pulls int) {
	d.t.Helper()
	d.expectForge("", pulls)
	if got := d.remote.Head("refs/heads/" + d.branch()); got != head {
		d.t.Errorf("the task's branch is at %q, want %q", got, head)
	}
}

func TestProposalOpensAPullRequestThatStartsNothing(t *testing.T) {
	atProposingDesk(t, func(t *testing.T, d proposingDesk) {
		if brief := d.lastLaunch("c").Stdin; !strings.Contains(brief, "pull request into `main`. Do not push") {
			t.Errorf("the brief is %q", brief)
		}

		d.change()
		d.expectProposal("main+deps", 1)
		d.expectAttested(`"new":"main+deps","old":"","ref":"refs/heads/`+d.branch()+`","repository":"`+forgetest.GitHubRepository+`"}`, "made")
		url := d.job("t1").Push.PullRequest
		d.expectReply("t1", fmt.Sprintf("Pushed main+deps to `%s`. The pull request is %s\\n\\ndeps\",\"pull_request\":%[2]q", d.branch(), url))

		pull := d.hub.Issues[1]
		d.hub.Comment(pull, "ada", "More.")
		d.hub.Review(pull, "ada", "CHANGES_REQUESTED", "Less.")
		d.hub.Do(func() { d.hub.Checks["c0"] = []forgetest.Check{{Name: "lint", State: "failure", At: time.Now()}} })
		d.Advance(15 * time.Minute)
		d.expectRunning("b:" + firstIssue)
	})
}

func TestProposalWithoutChangesIsOnlyAnAnswer(t *testing.T) {
	atProposingDesk(t, func(_ *testing.T, d proposingDesk) {
		d.exit("t1", sandbox.Status{})
		d.expectProposal("", 0)
		d.expectReply("t1", `{"outcome":"done","text":"The command has ended without output."}`)
	})
}

func TestProposalInAnIssuesConversationHasItsOwnBranch(t *testing.T) {
	atProposingDesk(t, func(t *testing.T, d proposingDesk) {
		d.fix()
		d.expectForge("main+fix", 1)

		d.give(firstIssue)
		d.expectRunning("b:"+firstIssue, "c:t1")
		d.hub.Change(d.issue, func() { d.issue.Closed = true })
		d.expectRunning("b:"+firstIssue, "c:t1")

		d.exit(firstIssue, sandbox.Status{Stdout: "rename"})
		d.expectForge("main+fix", 2)
		if head := d.remote.Head("refs/heads/tenure/dev/" + d.jobs[firstIssue]); head != "main+rename" {
			t.Errorf("the job's branch is at %q", head)
		}
	})
}

func TestProposalWaitsForAnAnswerAndContinuesOnItsBranch(t *testing.T) {
	for rest, head := range map[string]string{"rest": "main+half+rest", "": "main+half"} {
		t.Run(head, func(t *testing.T) {
			atProposingDesk(t, func(t *testing.T, d proposingDesk) {
				d.ask()
				d.expectProposal("main+half", 0)
				d.answer()

				next := d.lastLaunch("c")
				if next.Push.Start != "main+half" || !next.Reseeded || !strings.Contains(next.Stdin, "Question: Also Go?\nAnswer: Yes.") {
					t.Errorf("the next launch is %+v", next)
				}
				if saved := d.job("t1").Checkpoint; saved != (events.JobCheckpoint{}) {
					t.Errorf("the launch counts as a retry: %+v", saved)
				}

				d.exit("t1", sandbox.Status{Stdout: rest})
				d.expectProposal(head, 1)
				d.expectReply("t1", "The pull request is https://")
				if j := d.job("t1"); job.AsksOnIssue(j) || !job.RunOf(j).Opened {
					t.Errorf("the job is %+v", j)
				}
			})
		})
	}
}

func TestProposalThatFailsNamesItsEarlierWork(t *testing.T) {
	for why, fail := range map[string]func(proposingDesk){
		"exited with code 1": func(d proposingDesk) {
			d.answer()
			d.exit("t1", sandbox.Status{ExitCode: 1})
		},
		"it is protected": func(d proposingDesk) {
			d.failAt(mirrortest.Stage, &job.DeclinedError{Why: "it is protected"})
			d.answer()
			d.change()
		},
		"no longer has `repository.propose`": func(d proposingDesk) {
			d.revise(", propose: true", "")
			d.answer()
		},
	} {
		t.Run(why, func(t *testing.T) {
			atProposingDesk(t, func(_ *testing.T, d proposingDesk) {
				d.ask()
				fail(d)
				d.expectProposal("main+half", 0)
				d.expectReply("t1", why)
				d.expectReply("t1", "has pushed stays on the branch `"+d.branch())
			})
		})
	}
}

func TestProposalStopsWhenUnwanted(t *testing.T) {
	for name, end := range map[string]func(proposingDesk){
		"cancelled": func(d proposingDesk) { d.mutate(`cancelJob(id: %q)`, d.jobs["t1"]) },
		"removed":   func(d proposingDesk) { d.revise(", propose: true", "") },
		"erased": func(d proposingDesk) {
			d.graphql(`mutation {erase(sender: "chat:t1", reason: "a test") {__typename}}`, "Erasure")
			synctest.Wait()
		},
	} {
		t.Run(name+" before the push", func(t *testing.T) {
			atProposingDesk(t, func(_ *testing.T, d proposingDesk) {
				end(d)
				d.change()
				d.expectProposal("", 0)
				if name == "removed" {
					d.expectReply("t1", "Nothing was pushed: the role no longer has `repository.propose`")
				}
			})
		})

		t.Run(name+" while the outbox retries", func(t *testing.T) {
			atProposingDesk(t, func(_ *testing.T, d proposingDesk) {
				d.hub.Do(func() { d.hub.Fail["/pulls POST"] = http.StatusBadGateway })
				d.change()
				d.expectProposal("main+deps", 0)

				end(d)
				d.hub.Do(func() { clear(d.hub.Fail) })
				d.Advance(10 * time.Minute)
				d.expectProposal("main+deps", 0)
			})
		})
	}
}

func TestProposalIsNotMadeOfAJobThatBeganWithoutTheKey(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, desk *publishingDesk) {
		d := proposingDesk{desk}
		d.give("t1")
		d.revise("poll: 5s", "poll: 5s, propose: true")
		d.ask()
		d.answer()

		d.exit("t1", sandbox.Status{Stdout: "deps", Discarded: true})
		d.expectProposal("", 0)
		if j := d.job("t1"); j.Sandbox.Launch != 2 || !j.Discarded {
			t.Errorf("the job is %+v", j)
		}
	})
}
