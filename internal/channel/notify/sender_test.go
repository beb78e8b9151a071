package notify_test

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/notify"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// postOffice is the journal of two nodes, and both of their channels.
type postOffice struct {
	channel.Defaults
	steps sync.Map // the newest, by post
	sent  chan channel.Post
}

func (o *postOffice) LastReplyStep(_ context.Context, of events.ReplyBody) (events.Event, error) {
	last, _ := o.steps.Load(of.EventID)
	step, _ := last.(events.Event)
	return step, nil
}

func (o *postOffice) RecordReplyStep(_ context.Context, step events.Event) error {
	if end, ok := step.(events.ReplyPosted); ok {
		o.steps.Store(end.EventID, step)
	}
	return nil
}

func (*postOffice) Traits() channel.Traits { return channel.Traits{} }

func (*postOffice) Audience(company.Role, string) string { return "" }

func (*postOffice) Edit(context.Context, string, channel.Post) (bool, error) { return false, nil }

func (o *postOffice) Send(_ context.Context, p channel.Post) (string, error) {
	<-time.After(time.Second) // in the bubble
	o.sent <- p
	return "id", nil
}

func TestCheckNeedsTheSecretsOfEachChannel(t *testing.T) {
	c, err := company.Parse("", []byte(`{company: {name: Shop, notices_from: desk}, roles: [
		{handle: desk, runner: {echo: {}}, slack: {token: bot, app_token: app, allow: []},
		 email_account: {address: desk@shop.example, imap: "imaps://m", smtp: "smtps://m", allow: [],
		  oauth: {token_url: "https://m", client_id: a, client_secret: "${secret:client}", refresh_token: "${secret:refresh}"}}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	for missing, needed := range map[string]bool{"bot": true, "client": true, "refresh": true, "app": false} {
		s := notify.Sender{Company: func() company.Company { return c }, Secret: func(_ context.Context, name string) (string, error) {
			if name == missing {
				return "", errors.New("no such secret")
			}
			return "value", nil
		}}
		if err := s.Check(t.Context()); (err != nil) != needed {
			t.Errorf("without %s: got %v", missing, err)
		}
	}
}

func TestSendWritesOnceThroughEachChannel(t *testing.T) {
	c, err := company.Parse("", []byte(`{company: {name: Shop, notices_from: desk}, roles: [
		{handle: ada, kind: human, email: ada@shop.example, slack_user: UADA}, {handle: bob, kind: human},
		{handle: desk, runner: {echo: {}}, slack: {token: t, app_token: a, allow: []},
		 email_account: {address: desk@shop.example, imap: "imaps://m", smtp: "smtps://m", password: p, allow: []}}]}`))
	if err != nil {
		t.Fatal(err)
	}
	synctest.Test(t, func(t *testing.T) {
		office := &postOffice{sent: make(chan channel.Post, 10)}
		for range 2 {
			s := notify.Sender{Company: func() company.Company { return c }, Outbox: channel.NewOutbox(office, slog.New(slog.DiscardHandler)), Slack: office, Email: office}
			for again := time.Now(); !again.IsZero(); {
				time.Sleep(time.Until(again))
				if again, err = s.Send(t.Context(), notify.Message{ID: "1", Person: "ada", Subject: "A\ncap", Text: "is reached"}); err != nil {
					t.Fatal(err)
				}
			}
			if _, err := s.Send(t.Context(), notify.Message{ID: "1", Person: "bob"}); !errors.Is(err, notify.ErrUnreachable) {
				t.Errorf("bob: %v", err)
			}
		}
		close(office.sent)
		got := ""
		for p := range office.sent {
			got += p.To + " " + p.Card.Title + "|" + p.Text + ";"
		}
		if want := "slack:UADA A cap|A cap\n\nis reached;mailto:ada A cap|A cap\n\nis reached;"; got != want {
			t.Errorf("sent %q", got)
		}
	})
}
