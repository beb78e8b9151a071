package events_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
)

func isRole(handle string) bool { return handle == "boss" || handle == "billing" }

func TestByDefaultOnlyTheCompanysOwnMailSharesAMemory(t *testing.T) {
	for name, c := range map[string]struct {
		mail events.Mail
		want string
	}{
		"a customer":                   {events.Mail{Sender: "chat:ann", Conversation: "c"}, "sender:chat:ann"},
		"a name that is no role":       {events.Mail{Sender: "ann"}, "sender:ann"},
		"a customer named like a role": {events.Mail{Sender: "chat:boss"}, "sender:chat:boss"},
		"a conversation":               {events.Mail{Conversation: "c"}, "conversation:c"},
		"a program's conversation":     {events.Mail{Source: "shop", Conversation: "c"}, "conversation:c"},
		"a webhook":                    {events.Mail{ID: "hook:orders:1"}, "mail:hook:orders:1"},
		"a customer's work":            {events.Mail{Source: "billing", Baggage: events.Baggage{Scope: "sender:ann", Hops: 1}}, "sender:ann"},
		"a sender without an id":       {events.Mail{ID: "m", Sender: "chat:"}, "mail:m"},
		"a sender with lost bytes":     {events.Mail{Sender: "chat:J\uFFFDrg", Conversation: "c"}, "conversation:c"},
		"a conversation with them":     {events.Mail{ID: "m", Conversation: "J\uFFFDrg"}, "mail:m"},
		"a person of the company":      {events.Mail{Sender: "boss", Conversation: "c"}, ""},
		"a colleague":                  {events.Mail{Source: "billing", Conversation: "c", Baggage: events.Baggage{Hops: 1, Shared: true}}, ""},
		"a colleague on release 0.6.0": {events.Mail{ID: "m", Source: "billing", Conversation: "c", Baggage: events.Baggage{Hops: 1}}, "mail:m"},
		"a program named like a role":  {events.Mail{Source: "billing", Conversation: "c"}, "conversation:c"},
		"a colleague who has left":     {events.Mail{Source: "sales", Conversation: "c", Baggage: events.Baggage{Hops: 1, Shared: true}}, ""},
		"a reply to such mail":         {events.Mail{Type: events.PersonReplied, Conversation: "c"}, ""},
		"a schedule":                   {events.Mail{ID: events.ScheduleMailID("daily", "1"), Conversation: "c"}, ""},
		"neither":                      {events.Mail{ID: "m"}, ""},
	} {
		if got := events.ScopeDefault.Of(c.mail, isRole); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

// A node of release 0.6.0 forgets what it asked for if the answer has another scope than its work.
func TestAnAnswerDoesNotCarryTheScopeThatItsQuestionGotAlone(t *testing.T) {
	q := events.Mail{ID: "q", Type: events.A2ARequest, Source: "billing", Conversation: "c", Baggage: events.Baggage{Chain: "1", Hops: 1}}
	q.Baggage = q.Baggage.In(events.ScopeDefault.Of(q, isRole))

	if answer := q.Baggage.Answer(q.Answers().Owed[0]); q.Baggage.Scope != "mail:q" || answer.Scope != "" || answer.Shared {
		t.Errorf("the question has %+v, and its answer %+v", q.Baggage, answer)
	}
}

func TestMailWithAnEmptyKeyHasAScopeOfItsOwn(t *testing.T) {
	subjects, err := events.NewSubjects("t")
	if err != nil {
		t.Fatal(err)
	}
	scopeOf := func(h events.Header, data string) string {
		m, err := events.DecodeMail(subjects, events.Message{Subject: subjects.Mail("a", events.Inbox), Header: h, Data: []byte(data)})
		if err != nil {
			t.Fatal(err)
		}
		return events.ScopeDefault.Of(m, isRole)
	}

	for header, want := range map[string]string{"sender": "mail:m", "ce-sender": "mail:m", "Conversation": "mail:m", "other": ""} {
		if got := scopeOf(events.Header{events.HeaderID: {"m"}, events.HeaderType: {"t"}, header: {""}}, "1"); got != want {
			t.Errorf("an empty header %s: got %q, want %q", header, got, want)
		}
	}
	for field, want := range map[string]string{
		`"sender":""`: "mail:m", `"conversation":null`: "mail:m", `"sender":"chat:\ud800"`: "mail:m",
		`"sender":"","conversation":"c"`: "conversation:c", `"other":""`: "",
	} {
		if got := scopeOf(events.Header{}, `{"specversion":"1.0","id":"m","type":"t",`+field+`}`); got != want {
			t.Errorf("an event with %s: got %q, want %q", field, got, want)
		}
	}
}
