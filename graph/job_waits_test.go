package graph_test

import (
	"context"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

// jobInList is a soleJob that also lists its job.
type jobInList struct{ soleJob }

func (l jobInList) Summaries(context.Context) ([]*job.Summary, error) {
	return []*job.Summary{job.Summarize(l.j, "")}, nil
}

func TestTimersAndQuestionsToSeatsWaitForNoPerson(t *testing.T) {
	const query = `{ job(id: "job-1") { to mayDecide due questions { to question replyText failed } }
  all: jobs { totalCount } hers: jobs(to: "kim") { totalCount } jobsForPeople { totalCount } }`
	due := time.Date(2026, 3, 2, 9, 0, 0, 0, time.UTC)
	asks := []events.JobAsk{
		{To: "a", Question: events.JobData{Parts: []string{"wh", "y?"}}, Reply: events.JobData{Parts: []string{"4", "2"}}},
		{To: "b", Question: job.Text("how?"), Failed: "it broke"},
	}

	for want, j := range map[string]job.Record{
		`{"to":null,"mayDecide":true,"due":"2026-03-02T09:00:00Z","questions":[]}`: {Kind: events.JobTimer, Due: due},
		`{"to":null,"mayDecide":false,"due":null,"questions":[{"to":"a","question":"why?","replyText":"42","failed":null},` +
			`{"to":"b","question":"how?","replyText":null,"failed":"it broke"}]}`: {Kind: events.JobQuestions, Asks: asks},
	} {
		j.Handle = "unknown"
		j.Key = events.RowKey("j")
		j.State = events.JobWaiting
		j.To = "kim"
		deps := ruled(t).deps(t)
		deps.Jobs = jobInList{soleJob{j: j}}
		want = `{"job":` + want + `,"all":{"totalCount":1},"hers":{"totalCount":0},"jobsForPeople":{"totalCount":0}}`
		if got := post(graph.New(deps), request(query, nil)); string(got.Data) != want {
			t.Errorf("got %s, want %s", got.Raw, want)
		}
	}
}
