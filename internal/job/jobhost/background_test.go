package jobhost_test

import (
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
)

func TestBackgroundOfAJob(t *testing.T) {
	for context, want := range map[string]string{
		`{"state":null,"events":[{"data":{"text":"Refund it"}}]}`:                                                                            "Refund it|",
		`{"state":{"reason":"broken"},"events":[{"data":{"n":1}}]}`:                                                                          `{"n":1}|broken`,
		`{"messages":[{"role":"assistant","content":"It is broken."},{"role":"assistant","content":null},{"role":"tool","content":"wait"}]}`: "|It is broken.",
		`{"messages":[{"role":"assistant","content":"about earlier mail"},{"role":"user","content":"Refund it"},{"role":"assistant"}]}`:      "|",
	} {
		request, reason, err := jobhost.Reader{}.Background(t.Context(), job.Record{Context: job.Text(context)})
		if got := request + "|" + reason; got != want || err != nil {
			t.Errorf("%s: got %q, %v", context, got, err)
		}
	}
}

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
