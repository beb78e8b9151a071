package slack_test

import (
	"context"
	"testing"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/slack"
)

func TestEventsOfABlockedSenderAreIgnored(t *testing.T) {
	c, err := company.Parse("company.yaml", []byte(`{company: {name: Acme}, roles: [{handle: a, runner: {echo: {}}, slack: {token: t, signing_secret: s, allow: [C1]}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	incoming := &slack.Events{Blocked: func(_ context.Context, sender string) (bool, error) {
		if sender == "slack:UNKNOWN" {
			return false, events.ErrUnavailable
		}
		return sender == "slack:SPAM", nil
	}}
	r, _ := incoming.Route(c, "a")
	for user, stored := range map[string]bool{"SPAM": false, "U2": true, "UNKNOWN": true} {
		a, err := r.Parse(nil, mention(`,"user":"`+user+`","files":[{"name":"a.pdf"}]`))
		if fetches := a.Before != nil; err != nil || (a.Mail != nil) != stored || fetches != stored {
			t.Errorf("the event of %s has the mail %v, and fetches files: %t (%v)", user, a.Mail, fetches, err)
		}
	}
}
