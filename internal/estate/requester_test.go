package estate_test

import (
	"testing"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/requester"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
)

// A peer's request may name any user, and the node would sign the mail.
func TestTheMailOfATaskNamesNoRequester(t *testing.T) {
	t.Parallel()
	store := natstest.R1(t).Store(0)
	s, _ := start(t, store, "n", t.TempDir(), quiet)
	s.Shell.Observe(events.CompanyApplied{Level: level.Four})
	_, err := s.Do(t.Context(), records.Request{
		Method: records.Add, Kind: events.EstateTask, Title: new("t"), Owner: new("dev"), By: records.BySeat("s0"), Op: records.OpID("1"),
		Baggage: &events.Baggage{Chain: "c", Hops: 1, Requester: events.Requester{Sender: "kim", User: "42", Issuer: "web:dev"}},
	})
	check(t, err)
	var mail events.Message
	eventually(t, "the owner has mail", func() bool {
		mail, err = store.Stream(events.StreamMail).Last(t.Context(), store.Subjects().Mail("dev", events.Inbox))
		return err == nil
	})
	if _, named := requester.Claimed(mail.Header); named || mail.Header.Get(events.HeaderChain) != "c" {
		t.Errorf("the mail has the header %v", mail.Header)
	}
}
