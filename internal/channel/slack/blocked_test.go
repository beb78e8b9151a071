package slack_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel/hook"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/company"
)

const overHTTP = `{company: {name: Acme}, roles: [{handle: a, runner: {echo: {}}, slack: {token: t, signing_secret: s, allow: [C1]}}]}`

func TestEventsOfABlockedSenderAreIgnored(t *testing.T) {
	c, err := company.Parse("company.yaml", []byte(overHTTP))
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
		a = a.Screened(t.Context())
		if fetches := a.Before != nil; err != nil || (a.Mail != nil) != stored || fetches != stored {
			t.Errorf("the event of %s has the mail %v, and fetches files: %t (%v)", user, a.Mail, fetches, err)
		}
	}
}

func TestBothWaysInAcknowledgeABlockedSender(t *testing.T) {
	atSocketDesk(t, func(t *testing.T, d *socketDesk) {
		d.Events.Blocked = func(context.Context, string) (bool, error) { return true, nil }
		go d.Run(t.Context())
		body := string(mention(""))
		if l := d.expectLinks(2*time.Second, 1)[0]; !l.Push(t.Context(), body) || d.stored.Load() != 0 {
			t.Error("the socket did not acknowledge her event, or stored it")
		}

		c, err := company.Parse("company.yaml", []byte(overHTTP))
		if err != nil {
			t.Fatal(err)
		}
		w, r := httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/slack/a", strings.NewReader(body))
		r.Header = slacktest.Sign("s", body, time.Now())
		hook.NewReceiver(hook.Deps{
			Company: func() (company.Company, bool) { return c, true }, Secret: nameAsSecret, Send: d.Sockets.Send,
			Routes:    map[string]func(company.Company, string) (hook.Route, bool){"slack": d.Events.Route},
			Withdrawn: func() bool { return false }, Count: func(string, int) {}, Log: d.Log,
		}).ServeHTTP(w, r)
		if w.Code != http.StatusOK || d.stored.Load() != 0 {
			t.Errorf("her request got %d, and stored %d mails", w.Code, d.stored.Load())
		}
	})
}
