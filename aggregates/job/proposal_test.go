package job_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func launchedProposal() job.Record {
	j := job.Launch(job.Record{Handle: "dev", Key: events.RowKey("a"), Kind: events.JobSandbox}, "s", "n", time.Time{})
	j.Push.Ref = "refs/heads/" + job.ProposalBranch("dev", j.ID())

	return j
}

func TestAProposalWithoutChangesRepliesOnlyWithItsOutput(t *testing.T) {
	j := job.Finish(launchedProposal(), job.Exit{Outcome: events.JobDone, Code: new(0), Result: "It is Go."}, time.Time{})
	if j = job.Proposed(j, "", time.Time{}); j.Why != "" || j.Outcome != events.JobDone || !job.Equal(j.Result, "It is Go.") {
		t.Errorf("got %+v", j)
	}
}

func TestAProposalAsksOnlySoOften(t *testing.T) {
	j := launchedProposal()
	j.Exchanges = make([]events.JobExchange, 100)

	j = job.Finish(j, job.Exit{Outcome: events.JobDone, Code: new(0), Question: "And now?"}, time.Time{})
	if j.Outcome != events.JobFailed || !strings.HasPrefix(j.Why, "Nothing was pushed: the command asked more than 100 questions") {
		t.Errorf("got %s: %q", j.Outcome, j.Why)
	}
}

func TestAProposalThatEndsWithoutAPullRequestNamesItsBranch(t *testing.T) {
	var now time.Time
	relaunch := func(j job.Record) job.Record {
		pushed := j.Push
		j = job.Launch(j, "s2", "n", now)
		j.Push = events.JobPush{Ref: pushed.Ref, Old: pushed.New}

		return j
	}

	for name, end := range map[string]func(job.Record) job.Record{
		"unanswered":  func(j job.Record) job.Record { return job.Lapse(j, "1h", now) },
		"not started": func(j job.Record) job.Record { return job.Refuse(j, job.NotStarted, "no allowance", now) },
		"timed out": func(j job.Record) job.Record {
			return job.Finish(relaunch(j), job.Exit{Outcome: events.JobTimeout}, now)
		},
		"overtaken": func(j job.Record) job.Record { return job.Redo(relaunch(j), "the branch has moved", now) },
		"declined":  func(j job.Record) job.Record { return job.Proposed(j, "the key is gone", now) },
		"cancelled": func(j job.Record) job.Record { return job.End(j, events.JobCancelled, "cancelled by ada", now) },
		"retired":   func(j job.Record) job.Record { return job.End(relaunch(j), events.JobSeatRemoved, "", now) },
	} {
		for commit, want := range map[string]int{"": 0, "c1": 1} {
			j := launchedProposal()
			j.Spec = &events.SandboxSpec{}
			j.Push.New = commit
			j.Push.Pushed = commit != ""
			j = end(job.AskAfterPush(j, 0, now))

			told := j.Failure
			if job.Open(j) {
				result := job.TraitsOf(j.Kind).Result(j, func(v events.JobData) json.RawMessage { return v.Bytes })
				told = fmt.Sprint(j.Why, result["result"])
			}
			if strings.Count(told, job.ProposalBranch("dev", j.ID())) != want {
				t.Errorf("%s after pushing %q: the sender is told %q", name, commit, told)
			}
		}
	}
}
