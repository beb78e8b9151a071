package events_test

import (
	"testing"

	"github.com/seat-tenure/tenure/events"
)

func TestJoinedWorkHasOnlyWhatItsRequestersShare(t *testing.T) {
	kim := events.Requester{Sender: "kim", Channel: "api", User: "42", Issuer: "token:a"}
	for other, want := range map[events.Requester]events.Requester{
		kim:                             kim,
		{Sender: "kim", Channel: "api"}: {Sender: "kim", Channel: "api"},
		{Sender: "lee", Channel: "api", User: "7", Issuer: "token:a"}:  {Channel: "api"},
		{Sender: "kim", Channel: "api", User: "42", Issuer: "token:b"}: {Sender: "kim", Channel: "api"},
		{Sender: "lee", Channel: "web", User: "42", Issuer: "web:a"}:   {},
	} {
		if got := (events.Baggage{Requester: kim}).Join(events.Baggage{Requester: other}).Requester; got != want {
			t.Errorf("with %+v: got %+v, want %+v", other, got, want)
		}
	}
}

// Decoding checks no proof, so it must yield no user.
func TestEncodedMailHasNoRequester(t *testing.T) {
	subjects, _ := events.NewSubjects("acme")
	m := events.Mail{Handle: "dev", Mailbox: events.Inbox, ID: "m", Type: events.TaskAssigned, Data: []byte(`{}`)}
	m.Baggage.Requester = events.Requester{User: "42", Issuer: "web:dev"}
	w, err := events.EncodeMail(subjects, m, "1")
	if err != nil || w.Header.Get("requester") != "" {
		t.Fatalf("got the header %v, %v", w.Header, err)
	}
	w.Header.Set("requester", `{"user":"42","issuer":"web:dev"}`)
	got, err := events.DecodeMail(subjects, events.Message{Subject: w.Subject, Header: w.Header, Data: w.Data})
	if err != nil || got.Baggage.Requester != (events.Requester{}) {
		t.Errorf("got %+v, %v", got.Baggage.Requester, err)
	}
}

func TestAnAnswerHasTheRequesterOfTheWorkThatAnswers(t *testing.T) {
	work := events.Baggage{Requester: events.Requester{Sender: "kim"}}
	forged := events.OpenQuestion{Audience: events.Baggage{Requester: events.Requester{User: "42", Issuer: "web:dev"}}}
	if got := work.Answer(forged).Requester; got != work.Requester {
		t.Errorf("got %+v", got)
	}
}
