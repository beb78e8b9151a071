package job_test

import (
	"slices"
	"strings"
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
		if j.State != events.JobStuck || j.Queued || job.Holds(j) {
			t.Errorf("%s: it goes on as %+v", name, j)
		}

		var want []job.Effect
		if c.stops {
			want = []job.Effect{{Kind: job.Stop, Sandbox: running.Sandbox}}
		}
		if owed := job.Owed(j); !slices.Equal(owed, want) {
			t.Errorf("%s: it owes %+v, want %+v", name, owed, want)
		}

		retried, _, err := job.Decide(j, job.Decision{Verb: job.Retry, Admin: true}, false, at)
		if err != nil || retried.State != events.JobReady || job.LaunchDue(retried) != c.launches {
			t.Errorf("%s: after a retry it is %+v (%v)", name, retried, err)
		}
	}
}

func TestAnAnswerByMailLeavesARestoredJobStuck(t *testing.T) {
	at := time.Unix(1e9, 0)
	asking := job.Ask(job.Record{Kind: events.JobQuestion, Retried: true}, "Which?", 1, at)

	j, err := job.AnswerByMail(job.Restored(asking, at), events.Mail{ID: "m", Data: []byte(`{"text":"That."}`)}, "ada", at)
	if err != nil || j.State != events.JobStuck || j.Outcome != events.JobAnswered {
		t.Errorf("got %+v, %v", j, err)
	}
}

func TestAJobThatWasStuckSaysBothReasonsOnce(t *testing.T) {
	at := time.Unix(1e9, 0)
	once := job.Restored(job.Stick(job.Record{Kind: events.JobQuestion}, "exit status 1", at), at)
	twice := job.Restored(once, at)

	if !strings.Contains(once.Failure, "restored") || !strings.HasSuffix(once.Failure, "exit status 1") || twice.Failure != once.Failure {
		t.Errorf("it says %q, and after a second restore %q", once.Failure, twice.Failure)
	}
}

func TestARestoredTimerGoesOnOnlyAfterARetry(t *testing.T) {
	at := time.Unix(1e9, 0)
	decide := func(j job.Record, verb job.Verb) job.Record {
		t.Helper()
		j, _, err := job.Decide(j, job.Decision{Verb: verb, Text: "now", Admin: true}, false, at)
		if err != nil {
			t.Fatal(err)
		}

		return j
	}

	restored := job.Restored(job.Record{Kind: events.JobTimer, State: events.JobWaiting, Due: at.Add(time.Hour)}, at)
	retried := decide(decide(restored, job.Retry), job.Retry)
	if retried.State != events.JobWaiting || !retried.Due.Equal(restored.Due) {
		t.Errorf("a retry has ended the wait: %+v", retried)
	}

	for name, c := range map[string]struct {
		timer job.Record
		want  events.JobState
	}{
		"restored":       {restored, events.JobStuck},
		"retried":        {retried, events.JobReady},
		"restored again": {job.Restored(retried, at), events.JobStuck},
	} {
		if j := decide(c.timer, job.Answer); j.State != c.want || j.Outcome != events.JobAnswered {
			t.Errorf("%s: after an answer it is %s and %s, want %s", name, j.State, j.Outcome, c.want)
		}
	}
}
