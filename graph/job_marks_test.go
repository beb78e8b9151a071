package graph_test

import (
	"context"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// staleJobs lists two approvals that wait with one call. Reading one fails with err.
type staleJobs struct {
	graph.Jobs
	err error
}

func waitingApproval(key string) job.Record {
	return job.Record{Handle: "dev", Key: key, Kind: events.JobApproval, State: events.JobWaiting}
}

func (staleJobs) Summaries(context.Context) ([]*job.Summary, error) {
	return []*job.Summary{job.Summarize(waitingApproval("old"), "call"), job.Summarize(waitingApproval("new"), "call")}, nil
}
func (staleJobs) Erased(context.Context, string) {}
func (s staleJobs) Get(context.Context, string, string) (job.Record, error) {
	return job.Record{}, s.err
}

func TestAnErasedJobIsNotSaidToWait(t *testing.T) {
	for err, want := range map[error]int{nil: 1, events.ErrUnavailable: 1, errcode.New(errcode.UnknownJob, "it is gone"): 0} {
		deps := acme(t).deps(t)
		deps.Jobs = staleJobs{err: err}
		marks, failed := graph.MarksOf(t.Context(), deps, waitingApproval("new"))
		if failed != nil || len(marks) != want {
			t.Errorf("reading the other job gives %v, and the marks are %+v, with %v", err, marks, failed)
		}
	}
}
