package slack_test

import (
	"context"
	"fmt"
	"log/slog"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/turn"
)

func TestUnderRulesAReplyAnswersOnlyItsRequester(t *testing.T) {
	const doc = `{company: {name: Acme}, roles: [{handle: a, runner: {exec: [agent]}, slack: {token: t, signing_secret: s, allow: [C1]}%s}]}`
	for rules, want := range map[string]string{
		"":                                    "[chat:slack:C1:1.1 chat:slack:C1:1.2]",
		", rules: [{tool: send, then: deny}]": "[chat:slack:C1:1.1]",
	} {
		atDesk(t, func(t *testing.T, d *desk) {
			c, err := company.Parse("company.yaml", fmt.Appendf(nil, doc, rules))
			if err != nil {
				t.Fatal(err)
			}
			d.Inject("conversations.replies", "C1", slacktest.Respond(`{"ok":true,"messages":[{"ts":"1.1","user":"U1"},{"ts":"1.2","user":"U2"}]}`))
			var attempt turn.Turn
			attempt.Seat = "a"
			attempt.Events = []runner.TriggerEvent{{ID: "slack:C1:2.5"}}
			attempt.Baggage.ReplyTo, attempt.Baggage.Requester.Sender = d.thread.String(), "slack:U1"
			connector := slack.NewConnector(d.api, func() (company.Company, bool) { return c, true }, slog.New(slog.DiscardHandler))
			_, err = connector.ShowThread(t.Context(), &attempt, func(context.Context) (runner.Reply, error) {
				return runner.Reply{JSON: []byte(`{"text":"done"}`)}, nil
			})
			if got := fmt.Sprint(attempt.AlsoAnswered); err != nil || got != want {
				t.Errorf("with %q it also answers %s, %v; want %s", rules, got, err, want)
			}
		})
	}
}
