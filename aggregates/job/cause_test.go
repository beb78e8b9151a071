package job_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// Earlier releases stored no scope with the jobs of a seat that sets none.
func TestAJobWithoutAScopeResumesInThatOfItsMail(t *testing.T) {
	key := strings.Repeat("a", 32)
	ownConversation := job.Record{Key: key}.ID()
	isRole := func(handle string) bool { return handle == "boss" }
	for name, c := range map[string]struct {
		j    job.Record
		want string
	}{
		"a customer":      {job.Record{Sender: "chat:ann", Conversation: ownConversation}, "sender:chat:ann"},
		"a conversation":  {job.Record{Conversation: "c"}, "conversation:c"},
		"a program's one": {job.Record{Sender: "shop", Conversation: "c"}, "conversation:c"},
		"a webhook":       {job.Record{Conversation: ownConversation, Mail: []events.JobMail{{EventIDs: []string{"hook:h:1"}}}}, "mail:hook:h:1"},
		"a role":          {job.Record{Sender: "boss", Conversation: "c"}, ""},
		"a colleague":     {job.Record{Sender: "boss", Conversation: "c", Baggage: events.Baggage{Hops: 1}}, ""},
		"a schedule":      {job.Record{Schedule: "daily", Conversation: "c"}, ""},
		"neither":         {job.Record{Conversation: ownConversation}, ""},
	} {
		c.j.Key = key
		if got := events.ScopeDefault.Of(job.Cause(c.j, isRole), isRole); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
