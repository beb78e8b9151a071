package slack_test

import (
	"testing"

	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestAudience(t *testing.T) {
	t.Parallel()
	for replyTo, want := range map[string]string{
		"":                               "",
		"_INBOX.other":                   "",
		"slack:D0ADA":                    "one person, as a direct message in Slack",
		"slack:D0ADA:1798246920.000100":  "one person, as a direct message in Slack",
		"slack:C0HELP":                   "a Slack channel, where every member can read it",
		"slack:C0HELP:1798246920.000100": "the Slack thread that this work came from, where every member of the channel can read it",
	} {
		if got := new(slack.WebAPI).Audience(company.Role{Slack: &company.SlackApp{}}, replyTo); got != want {
			t.Errorf("%q: got %q, want %q", replyTo, got, want)
		}
		if got := new(slack.WebAPI).Audience(company.Role{}, replyTo); got != "" {
			t.Errorf("%q, without an app: got %q", replyTo, got)
		}
	}
}
