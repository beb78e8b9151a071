package job_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestOnlyARunThatWasNeededHasFailed(t *testing.T) {
	running := job.Record{Kind: events.JobSandbox, State: events.JobRunning, Spec: &events.SandboxSpec{}}
	for reason, want := range map[string]bool{job.WhyAnswered: false, job.WhyOutdated: false, "the issue is closed": true} {
		if got := job.RunOf(job.Refuse(running, job.NotStarted, reason, time.Time{})).Failed; got != want {
			t.Errorf("refused because %s: failed is %v", reason, got)
		}
	}

	if lost := job.Finish(running, job.Exit{Outcome: events.JobLost}, time.Time{}); !job.RunOf(lost).Failed {
		t.Error("a lost run without a retry has not failed")
	}
}
