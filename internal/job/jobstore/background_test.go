package jobstore_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
)

func TestBackgroundOfAJob(t *testing.T) {
	for context, want := range map[string]string{
		`{"state":null,"events":[{"data":{"text":"Refund it"}}]}`:                                                                            "Refund it|",
		`{"state":{"reason":"broken"},"events":[{"data":{"n":1}}]}`:                                                                          `{"n":1}|broken`,
		`{"messages":[{"role":"assistant","content":"It is broken."},{"role":"assistant","content":null},{"role":"tool","content":"wait"}]}`: "|It is broken.",
		`{"messages":[{"role":"assistant","content":"about earlier mail"},{"role":"user","content":"Refund it"},{"role":"assistant"}]}`:      "|",
	} {
		request, reason, err := jobstore.Reader{}.Background(t.Context(), job.Record{Context: job.Text(context)})
		if got := request + "|" + reason; got != want || err != nil {
			t.Errorf("%s: got %q, %v", context, got, err)
		}
	}
}
