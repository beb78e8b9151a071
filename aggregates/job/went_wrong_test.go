package job_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestOtherJobsDoNotCrowdOutAFailedCall(t *testing.T) {
	now := time.Now()
	var jobs []*job.Record
	for i := range 103 {
		jobs = append(jobs, &job.Record{
			Key: strconv.Itoa(i), Kind: events.JobApproval, State: events.JobEnded, Outcome: events.JobMade, Approved: true, Spent: true, Closed: true,
			Since: now.Add(-time.Duration(i) * time.Second),
		})
	}
	jobs[100].Outcome = events.JobFailed
	jobs[101].Outcome = "" // it was cancelled during its call
	jobs[102].Spent = false
	*jobs[102] = job.Void(*jobs[102], "its server has changed") // so the agent asks again

	if got := job.Expired(jobs, now); !slices.Equal(got, []string{"102"}) {
		t.Errorf("expired: %q", got)
	}
}
