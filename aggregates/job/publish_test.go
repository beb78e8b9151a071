package job_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestPublishAgain(t *testing.T) {
	for _, c := range []struct {
		failing, pause time.Duration
		again          bool
	}{
		{time.Minute, 15 * time.Second, true},
		{23 * time.Hour, 5 * time.Minute, true},
		{24 * time.Hour, 5 * time.Minute, false},
	} {
		if pause, again := job.PublishAgain(c.failing); pause != c.pause || again != c.again {
			t.Errorf("%+v: got %v and %t", c, pause, again)
		}
	}
}

func TestAFailedCommandSaysThatNothingWasPushed(t *testing.T) {
	j := job.Record{Key: "k", Push: events.JobPush{Ref: "refs/heads/tenure/dev/1"}}
	j = job.Finish(j, job.Exit{Outcome: events.JobFailed, Code: new(3), Why: "it broke"}, time.Now())
	if j.Push.Due || j.Why != "Nothing was pushed: it broke. `tenure job logs job-k` has the command's log." {
		t.Errorf("got %+v: %s", j.Push, j.Why)
	}
}

func TestRefuse(t *testing.T) {
	for want, j := range map[string]job.Record{
		"the command was not started, because it is late":                                            {},
		"the command was not started again, because it is late":                                      {Sandbox: events.JobLaunch{Launch: 1}},
		"An earlier launch was lost, and the command cannot run again: it is late":                   {Lost: 1},
		"The command has run, but its work could not be pushed, and it cannot run again: it is late": {Lost: 1, ExitCode: new(0)},
	} {
		if got := job.Refuse(j, job.NotStartedBecause, "it is late", time.Time{}); got.Why != want || got.ExitCode != j.ExitCode {
			t.Errorf("got %q, want %q", got.Why, want)
		}
	}
}
