package job_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestOnlyAJobWithoutAResultIsCalledOff(t *testing.T) {
	var now time.Time
	due := job.Ready(job.Record{Kind: events.JobSandbox, Spec: &events.SandboxSpec{Retries: 1}}, now)
	running := job.Launch(due, "box", "a", now)
	running.Push.Ref = "refs/heads/a"
	publishing := job.Finish(running, job.Exit{Outcome: events.JobDone, Result: "done"}, now)

	for name, c := range map[string]struct {
		j    job.Record
		want bool
	}{
		"due":        {due, true},
		"queued":     {job.Enqueue(due, now), true},
		"running":    {running, true},
		"lost":       {job.Finish(running, job.Exit{Outcome: events.JobLost}, now), true},
		"publishing": {publishing, false},
		"redone":     {job.Redo(publishing, "moved", now), false},
		"published":  {job.Published(publishing, "", now), false},
		"ended":      {job.End(running, events.JobCancelled, "", now), false},
	} {
		j, changed := job.CallOff(c.j, job.WhyCalledOff("it is closed", "reopen it"), now)
		if changed != c.want || job.CalledOff(j) != c.want || job.RunOf(j).Stopped != c.want {
			t.Errorf("%s: changed is %v, and the job is %+v", name, changed, j)
		}
	}
}

func TestAnOperatorsReasonPassesForNoCallingOff(t *testing.T) {
	running := job.Record{Kind: events.JobSandbox, State: events.JobRunning}
	d := job.Decision{Verb: job.Cancel, By: "olga", Reason: job.NotStartedReply + job.WhyCalledOff("private", "ask")}
	if j, _, err := job.Decide(running, d, false, time.Time{}); err != nil || job.CalledOff(j) || !job.CancelledByOperator(j) {
		t.Errorf("got %v, and the job is %+v", err, j)
	}
}
