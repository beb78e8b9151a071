package job_test

import (
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

func TestARefusedRetrySaysHowToTryAgain(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*job.Record){
		"write a comment on its issue":      func(*job.Record) {},
		"that mentions the bot":             func(j *job.Record) { j.Spec.Repository.Mention = true },
		"`tenure schedule run dev nightly`": func(j *job.Record) { j.Schedule = "nightly" },
		"send its mail again":               func(j *job.Record) { j.Conversation = "" },
		"only a stuck job can be retried":   func(j *job.Record) { j.Outcome = events.JobDone },
	} {
		j := job.Record{
			Handle: "dev", Kind: events.JobSandbox, State: events.JobEnded, End: events.JobCompleted, Outcome: events.JobFailed,
			Conversation: "team/shop#12", Spec: &events.SandboxSpec{Repository: &events.RepositorySpec{}},
		}
		change(&j)

		_, _, err := job.Decide(j, job.Decision{Verb: job.Retry, Admin: true}, false, time.Time{})
		if !errcode.Is(err, errcode.WrongState) || !strings.Contains(err.Error(), want) {
			t.Fatalf("got %v, want %q", err, want)
		}
		if strings.Contains(err.Error(), "to try again") == (j.Outcome == events.JobDone) {
			t.Errorf("with the outcome %s: %v", j.Outcome, err)
		}
	}
}
