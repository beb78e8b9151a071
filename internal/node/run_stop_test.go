package node_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/forge/forgetest"
	"github.com/seat-tenure/tenure/internal/job/gitmirror/mirrortest"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

func (d *publishingDesk) sayStop() { d.hub.Comment(d.issue, "ada", "@bot stop") }

// expectComments checks the bot's comments on an issue, ten seconds from now.
func (d *publishingDesk) expectComments(issue *forgetest.Issue, want ...string) {
	d.t.Helper()
	d.Advance(10 * time.Second)

	var got []string
	d.hub.Do(func() {
		for _, c := range issue.Comments {
			if c.By == "bot" {
				got = append(got, c.Text)
			}
		}
	})
	if len(got) != len(want) {
		d.t.Fatalf("the bot wrote %q, want %q", got, want)
	}
	for i := range got {
		if !strings.Contains(got[i], want[i]) {
			d.t.Errorf("the bot wrote %q, want %q", got[i], want[i])
		}
	}
}

func (d *publishingDesk) expectStopped() {
	d.t.Helper()
	d.expectState("STOPPED")
	d.graphql(`{week {failedRuns}}`, `\{"failedRuns":0\}\]`)
}

func TestAStopEndsTheCommandOfAPausedSeatAndChargesIt(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.mutate(`pauseSeat(handle: "dev", reason: "a test")`)
		d.machines["b"].Use(d.job(firstIssue).Sandbox.ID, []byte(`{"input_tokens":100}`))
		d.sayStop()

		d.expectRunning()
		d.expectComments(d.issue, "The command was stopped, and nothing was pushed: ada has asked the agent to stop.")
		d.expectStopped()
		d.expectJob("usage {tokens}", `"tokens":100`)

		d.mutate(`resumeSeat(handle: "dev", reason: "a test")`)
		d.comment()
		d.fix()
		d.expectForge("main+fix", 1)
	})
}

func TestAStopEndsACommandAtACap(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.revise("concurrency: 10", "concurrency: 10\n    budget: {turns: {day: 1}}")
		d.Advance(10 * time.Second)
		d.sayStop()

		d.expectRunning()
		d.expectComments(d.issue, "The command was stopped")
		d.expectStopped()

		d.hub.Comment(d.issue, "ada", "Add a test.")
		d.Advance(time.Minute)
		d.expectRunning() // so the cap was reached
	})
}

func TestEarlierTalkStartsNothingOnceMentionIsOff(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.fix()
		d.expectForge("main+fix", 1)
		d.revise("poll: 5s", "poll: 5s, mention: true")
		d.hub.Comment(d.issue, "ada", "LGTM")
		d.Advance(time.Minute)

		for _, poll := range []string{"poll: 6s", "poll: 7s"} { // the second revision is no longer the one that has removed the key
			d.revise("poll: 5s", poll)
			d.Advance(time.Minute)
			if d.hasOpenJob() {
				d.t.Fatal("the comment has started a job")
			}
		}

		d.hub.Comment(d.issue, "ada", "Add a test.")
		d.Until(d.hasOpenJob)
	})
}

func (d *publishingDesk) hasOpenJob() (open bool) {
	d.t.Helper()
	_, err := jobstore.Reader{Store: d.Conn}.Scan(d.t.Context(), "dev", func(j job.Record) { open = open || job.Open(j) })
	if err != nil {
		d.t.Fatal(err)
	}

	return open
}

func TestAnInstructionRightAfterAStopRunsOnce(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		stopped := d.jobs[firstIssue]
		d.sayStop()
		d.hub.Comment(d.issue, "ada", "Add a test.")
		d.awaitJob(firstIssue)
		d.Advance(time.Minute)
		d.expectRunning(d.job(firstIssue).Sandbox.Node + ":" + firstIssue) // b, unless the stopped command still had its slot
		d.expectComments(d.issue, "The command was stopped")

		d.fix()
		d.expectForge("main+fix", 1)
		d.expectRunning()

		var jobs int
		_, err := jobstore.Reader{Store: d.Conn}.Scan(t.Context(), "dev", func(j job.Record) {
			jobs++
			if len(j.Mail) != 1 || j.Sandbox.Launch != 1 || job.CalledOff(j) != (j.ID() == stopped) {
				t.Errorf("a job is %+v", j)
			}
		})
		if err != nil || jobs != 2 {
			t.Errorf("got %d jobs, and %v", jobs, err)
		}
	})
}

func TestASuccessorEndsTheCommandOfAClosedIssue(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.node.twin.Kill()
		d.hub.Change(d.issue, func() { d.issue.Closed = true })
		d.node = d.join("a", "0")
		d.Until(func() bool { return job.CalledOff(d.job(firstIssue)) })

		d.expectRunning()
		d.expectComments(d.issue, "the issue is closed. To take this work up again, open a new issue if its pull request is merged or closed, and otherwise reopen it")
		d.expectStopped()
	})
}

func TestAJobThatWaitsForASlotIsCalledOff(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.label()
		third := d.label()
		d.expectRunning("b:"+firstIssue, "c:team/shop#2")

		d.hub.Change(third, func() { third.Labels = nil })
		d.expectComments(third, "The command was not started: the issue no longer has the label")
		d.expectRunning("b:"+firstIssue, "c:team/shop#2")
	})
}

func TestAStopEndsTheMailBehindARun(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.hub.Comment(d.issue, "ada", "Add a test.")
		d.Advance(10 * time.Second)
		d.sayStop()

		d.expectRunning()
		d.expectComments(d.issue, "The command was stopped", "The command was not started: ada has asked")
		d.expectStopped()

		d.sayStop()
		d.expectComments(d.issue, "stopped", "not started")
		var jobs, launches int
		_, err := jobstore.Reader{Store: d.Conn}.Scan(t.Context(), "dev", func(j job.Record) {
			jobs++
			launches += j.Sandbox.Launch
		})
		if err != nil || jobs != 2 || launches != 1 {
			t.Errorf("got %d jobs with %d launches, and %v", jobs, launches, err)
		}
	})
}

func TestAStopBeforeThePushKeepsTheOutput(t *testing.T) {
	atPublishingDesk(t, func(t *testing.T, d *publishingDesk) {
		d.during(mirrortest.Stage, d.fix, d.sayStop)
		d.expectForge("", 0)
		d.expectComments(d.issue, "Nothing was pushed: ada has asked the agent to stop. To take this work up again, write a comment.\n\nfix\n\n<!--")
		d.expectStopped()

		if c := d.completion(job.FinishedID(d.jobs[firstIssue])); c.Outcome != events.OutcomeDone || c.Why != "" {
			t.Errorf("the completion is %+v", c)
		}
	})
}

func TestAStopEndsAQuestion(t *testing.T) {
	atPublishingDesk(t, func(_ *testing.T, d *publishingDesk) {
		d.ask()
		d.sayStop()
		d.expectState("DONE")

		d.comment()
		d.exit(firstIssue, sandbox.Status{Stdout: "more", Question: "Which cart?"})
		d.expectState("WAITING")
	})
}
