package jobhost_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestUnansweredSandboxFailsAndIsStopped(t *testing.T) {
	began := time.Unix(0, 0)
	j := job.Launch(job.Record{Kind: events.JobSandbox}, "box", "n1", began)
	if job.Overdue(j, time.Hour, began.Add(2*time.Hour)) {
		t.Error("a command that runs is overdue")
	}
	j = job.Ask(j, "Which?", 0, began)
	if job.Overdue(j, 0, began.Add(time.Hour)) || !job.Overdue(j, time.Hour, began.Add(time.Hour)) {
		t.Error("the question is overdue without a limit, or not at it")
	}
	if j = job.Lapse(j, "1h", began); j.Outcome != events.JobFailed || job.LaunchDue(j) || len(j.Stop) != 1 {
		t.Errorf("got %+v", j)
	}
}
