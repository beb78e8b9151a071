package jobinfo_test

import (
	"context"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// summarized has an index with these summaries.
type summarized struct {
	jobs
	summaries []*job.Summary
}

func (s summarized) Summaries(context.Context) ([]*job.Summary, error) { return s.summaries, nil }

func TestAMarkSaysWhenAnotherVersionOfTheCallWasMade(t *testing.T) {
	j := approvalOf("new")
	for _, c := range []struct{ call, requested, ending string }{
		{"lower", "this", "has made the same call, as its approver changed it"},
		{"this", "higher", "has made the same call"},
		{"lower", "higher", "for the same conversation or schedule"},
	} {
		old := job.Summarize(edited(func(o *job.Record) { o.State, o.Spent, o.Outcome = events.JobEnded, true, events.JobMade }), c.call)
		old.Requested = c.requested
		marks, err := readerOf(summarized{summaries: []*job.Summary{old, job.Summarize(j, "this")}}, ledger{}).Marks(t.Context(), j)
		if err != nil || len(marks) != 1 || !strings.HasSuffix(marks[0].Text, c.ending) {
			t.Errorf("%+v: got %+v, %v", c, marks, err)
		}
	}
}
