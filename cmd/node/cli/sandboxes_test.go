package cli

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/mail/explain"
)

func TestExplanationOfAQueuedJob(t *testing.T) {
	got := explainedJob(explain.ExplainedJob{ID: "job-1", State: new("running"), Queued: true})
	if !strings.Contains(got, "queued") || strings.Contains(got, "running") {
		t.Errorf("got %s", got)
	}
}
