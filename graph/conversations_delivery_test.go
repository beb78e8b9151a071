package graph_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
)

func TestDeliveryOfAConversation(t *testing.T) {
	for turns, want := range map[string]string{
		"lost posted":             `"DELIVERED"`,
		"posted lost":             `"FAILED"`,
		"lost aside other":        `"FAILED"`,
		"posted aside other more": `"UNKNOWN"`,
		"aside":                   `null`,
		"posted owed":             `"SENDING"`,
		"lost failed":             `null`,
	} {
		atDesk(t, turns, "read", func(d *desk) {
			d.posts["posted "], d.posts["lost "] = events.ReplyPosted{}, events.ReplyPosted{Why: "gone"}
			for id := range strings.FieldsSeq(turns) {
				e := events.TurnCompleted{
					Handle: "ada", EventID: id, EventIDs: []string{id}, Outcome: events.OutcomeDone, Reply: []byte(`"yes"`),
					Detail: &events.TurnDetail{Conversation: "web:c"},
				}
				switch id {
				case "failed":
					e.Outcome = events.OutcomeFailed
				case "owed":
					m := events.Mail{Handle: "ada", ID: id, Type: events.TaskAssigned, Conversation: "web:c", Baggage: events.Baggage{ReplyTo: "web:c"}}
					d.wait(m)
				}
				d.w.add(d.t, events.StreamWork, e)
			}
			d.want(`{ conversation(handle: "ada", conversation: "web:c") { delivery } }`, `"delivery":`+want)
		})
	}
}

func TestJobsInWhichAPersonHasToAct(t *testing.T) {
	taking := func(to, by string) job.Record {
		return job.NewTaking("ada", events.RowKey("j"), "c", job.Customer{}, to, by, start)
	}
	payment := func(state events.JobState) job.Record { j := waitingPayment(); j.State = state; return j }
	for name, c := range map[string]struct {
		j    job.Record
		want int
	}{
		"she owes an answer": {taking("zoe", "ops"), 1},
		"she owes none":      {taking("zoe", "zoe"), 0},
		"an approval":        {payment(events.JobWaiting), 1},
		"a stuck job":        {payment(events.JobStuck), 1},
		"a decided job":      {payment(events.JobReady), 0},
	} {
		_, deps := withPeople(t, "read")
		deps.Jobs = listedJob{soleJob{j: c.j}}
		got := post(graph.New(deps), request(`{ jobsForPeople { totalCount } }`, nil))
		if string(got.Data) != fmt.Sprintf(`{"jobsForPeople":{"totalCount":%d}}`, c.want) {
			t.Errorf("%s: got %s", name, got.Raw)
		}
	}
}
