package job_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

func TestAnErasedJobHasNoRequester(t *testing.T) {
	_, approval, _ := fresh()
	approval.Baggage.Requester = events.Requester{Sender: "web:dev:user:42", Channel: "web", User: "42", Issuer: "web:dev"}
	if got, changed := job.Erase(approval, now); !changed || got.Baggage.Requester != (events.Requester{}) {
		t.Errorf("changed: %t, and it keeps %+v", changed, got.Baggage.Requester)
	}
}
