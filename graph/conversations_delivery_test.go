package graph_test

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/erasure/erased"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/work/conversation"
	"github.com/seat-tenure/tenure/seat/seattest"
)

// namedPosts is an outbox in which a post ends as its id says.
type namedPosts struct{}

func (namedPosts) LastReplyStep(_ context.Context, of events.ReplyBody) (events.Event, error) {
	return map[string]events.Event{"posted": events.ReplyPosted{}, "lost": events.ReplyPosted{Why: "gone"}}[of.EventID], nil
}

func withConversations(t *testing.T, role string) (*world, graph.Deps) {
	w, deps := withPeople(t, role)
	store := seattest.New(t, time.Minute).Conn
	deps.Views, deps.Posts = nestedViews{w}, namedPosts{}
	deps.Conversations = conversation.NewIndex(conversation.Options{
		Store: store, Erasures: &erased.Turns{Store: store}, Log: deps.Log, Records: func() (time.Duration, bool) { return 0, false },
	})
	return w, deps
}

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
		synctest.Test(t, func(t *testing.T) {
			w, deps := withConversations(t, "read")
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
					deps.Inboxes = mailroom{waiting: []graph.Waiting{{Mail: m, Message: events.Message{Seq: 1}}}}
				}
				w.add(t, events.StreamWork, e)
			}
			got := post(graph.New(deps), request(`{ conversation(handle: "ada", conversation: "web:c") { delivery } }`, nil))
			if string(got.Data) != `{"conversation":{"delivery":`+want+`}}` {
				t.Errorf("%s: got %s, want %s", turns, got.Raw, want)
			}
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
