package job_test

import (
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestARestoredJobWaitsSilentlyForARetry(t *testing.T) {
	at := time.Unix(1e9, 0)
	ready := job.Ready(job.Record{Kind: events.JobSandbox, Spec: new(events.SandboxSpec), Baggage: events.Baggage{ReplyTo: "slack:C1"}}, at)
	running := job.Launch(ready, "box", "n", at)
	publishing := running
	publishing.Push = events.JobPush{Ref: "refs/heads/fix", Due: true}

	for name, c := range map[string]struct {
		before          job.Record
		stops, launches bool
	}{
		"ready to launch": {before: ready, launches: true},
		"queued":          {before: job.Enqueue(ready, at), launches: true},
		"running":         {before: running, stops: true, launches: true},
		"publishing":      {before: publishing, stops: true, launches: true},
		"finished":        {before: job.Finish(running, job.Exit{Outcome: events.JobDone}, at), stops: true},
	} {
		j := job.Restored(c.before, at)
		if !job.GoesOn(c.before) || job.GoesOn(j) || j.Queued || job.Holds(j) {
			t.Errorf("%s: it goes on as %+v", name, j)
		}

		var want []job.Effect
		if c.stops {
			want = []job.Effect{{Kind: job.Stop, Sandbox: running.Sandbox}}
		}
		if owed := job.Owed(j); !slices.Equal(owed, want) {
			t.Errorf("%s: it owes %+v, want %+v", name, owed, want)
		}
		if got := job.LaunchDue(job.Ready(j, at)); got != c.launches {
			t.Errorf("%s: a retry launches it: %t", name, got)
		}
	}
}
