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
	own := events.MailScope(job.FinishedID(ownConversation))
	for name, c := range map[string]struct {
		j    job.Record
		want string
	}{
		"a customer":      {job.Record{Sender: "chat:ann", Conversation: ownConversation}, "sender:chat:ann"},
		"a conversation":  {job.Record{Conversation: "c"}, "conversation:c"},
		"a program's one": {job.Record{Sender: "shop", Conversation: "c"}, "conversation:c"},
		"a webhook":       {job.Record{Conversation: ownConversation, Mail: []events.JobMail{{EventIDs: []string{"hook:h:1"}}}}, "mail:hook:h:1"},
		"a role":          {job.Record{Sender: "boss", Conversation: "c", Baggage: events.Baggage{Shared: true}}, ""},
		"a colleague":     {job.Record{Sender: "boss", Conversation: "c", Baggage: events.Baggage{Hops: 1, Shared: true}}, ""},
		"a schedule":      {job.Record{Schedule: "daily", Conversation: "c"}, ""},
		"neither":         {job.Record{Conversation: ownConversation}, ""},

		"a role, or a program named like it":   {job.Record{Sender: "boss", Conversation: "c"}, own},
		"either, outside a conversation":       {job.Record{Sender: "boss", Conversation: ownConversation}, ""},
		"a program, or a customer's bare name": {job.Record{Sender: "ann", Conversation: ownConversation}, own},
		"a program in the shared memory":       {job.Record{Sender: "shop", Conversation: ownConversation, Baggage: events.Baggage{Shared: true}}, ""},
		"a colleague, for somebody unknown":    {job.Record{Sender: "boss", Conversation: "c", Baggage: events.Baggage{Hops: 1}}, own},
	} {
		c.j.Key = key
		if got := events.ScopeDefault.Of(job.Cause(c.j, isRole), isRole); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
