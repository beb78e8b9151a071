package approval_test

import (
	"slices"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
)

func TestWhoHasATakenConversation(t *testing.T) {
	c := parse(t, `company: {name: Acme}
roles:
  - {handle: ada, kind: human}
  - {handle: bob, kind: human}
  - {handle: cy, kind: human}
  - {handle: dee, kind: human}
  - {handle: support, runner: {exec: [agent]}, supervisor: ada, escalate_to: bob, deputies: [dee]}
  - {handle: sales, runner: {exec: [agent]}, supervisor: ada}
`)
	pay := job.Wait(job.Record{Handle: "support", Kind: events.JobApproval, To: "cy"}, time.Time{})
	if got := approval.Rights(c, pay); got.Decider != "ada" || len(got.Deputies) != 1 {
		t.Errorf("an approval has the rights %+v", got)
	}
	if got := approval.Rights(c, job.Record{Handle: "support", Kind: events.JobConversation}); len(got.Deputies) > 0 {
		t.Errorf("a taking that is not known to be an escalation has the rights %+v", got)
	}
	for name, x := range map[string]struct {
		seat, to, by, want string
		deputies           []string
	}{
		"given to a person":                  {"support", "cy", "ops", "cy", nil},
		"taken with a token of no person":    {"support", "ops", "ops", "ops", nil},
		"escalated to a person":              {"support", "cy", "", "cy", []string{"dee"}},
		"escalated to one who has left":      {"support", "gone", "", "bob", []string{"dee"}},
		"and the role has no escalate_to":    {"sales", "gone", "", "ada", nil},
		"given to one who has left the team": {"support", "gone", "ops", "gone", nil},
	} {
		j := job.NewTaking(x.seat, "k", "c", job.Customer{}, x.to, x.by, time.Time{})
		for _, j := range []job.Record{j, job.Summarize(j, "").Record()} {
			if got := approval.Rights(c, j); got.Decider != x.want || !slices.Equal(got.Deputies, x.deputies) {
				t.Errorf("%s: got %+v", name, got)
			}
		}
	}
}
