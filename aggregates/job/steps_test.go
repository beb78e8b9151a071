package job_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestAFailedRunPointsToItsSteps(t *testing.T) {
	j := job.Record{Key: "k", Push: events.JobPush{Ref: "refs/heads/tenure/dev/1"}}
	j = job.Finish(j, job.Exit{Outcome: events.JobFailed, Code: new(3), Why: "it broke", Steps: true}, time.Now())
	if !strings.HasSuffix(j.Why, "has the command's log. `tenure job show job-k --steps` has what the agent did.") {
		t.Error(j.Why)
	}
}
