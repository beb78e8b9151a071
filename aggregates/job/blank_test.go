package job_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestABlankJobKeepsOnlyTheCall(t *testing.T) {
	t.Parallel()
	hers := job.Text(`"kim"`)
	j := job.Record{
		Handle: "dev", Key: events.RowKey("j"), Kind: events.JobApproval, State: events.JobResuming, Tool: "order", Approved: true, Spent: true,
		Sender: "kim", Conversation: "kim", Why: "kim", Args: hers, Requested: hers, Result: hers, Mail: []events.JobMail{{EventIDs: []string{"kim"}}},
	}
	blank := job.Blank(j, "digest", "first", time.Now())
	if call, is := job.BlankedCall(blank); !is || call != "digest" || !job.Summarize(blank, call).Made() || len(job.Owed(blank)) > 0 {
		t.Errorf("the copy is %+v", blank)
	}
	if strings.Contains(fmt.Sprintf("%s", events.Event(blank)), "kim") { // %s shows bytes as text
		t.Errorf("the copy names her: %+v", blank)
	}
	if blank.Key == j.Key || blank.Approved || blank.State != events.JobEnded || blank.Since.IsZero() {
		t.Errorf("the copy is not an ended job of its own: %+v", blank)
	}
	if !job.Summarize(j, "digest").Made() {
		t.Error("the job itself has not made its call")
	}
	failed := j
	failed.Failure = blank.Failure // an agent chooses the text of its error
	for _, other := range []job.Record{j, failed, {Args: hers}, {Failure: blank.Failure, Args: job.Text(`{}`)}} {
		if _, is := job.BlankedCall(other); is {
			t.Errorf("%+v counts as a copy", other)
		}
	}
}
