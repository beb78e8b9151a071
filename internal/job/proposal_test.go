package job_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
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
