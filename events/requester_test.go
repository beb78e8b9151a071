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
		{Sender: "lee", Channel: "api", User: "7", Issuer: "token:a"}: {Channel: "api"},
		{Sender: "lee", Channel: "web", User: "42", Issuer: "web:a"}:  {},
	} {
		if got := (events.Baggage{Requester: kim}).Join(events.Baggage{Requester: other}).Requester; got != want {
			t.Errorf("with %+v: got %+v, want %+v", other, got, want)
		}
	}
}
