package slack_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/channel/slack"
	"github.com/seat-tenure/tenure/internal/channel/slack/slacktest"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/mail/links"
)

// TestCardHasNoMarkup: Slack reads markup in the fallback text, and in all objects of text but those of the type text.
func TestCardHasNoMarkup(t *testing.T) {
	const markup = "*ok* ``` <!channel> <@U1> <https://evil.example|Approve> @here"
	proxy := slacktest.NewProxy(&slacktest.Workspace{})
	api := &slack.WebAPI{URL: slacktest.URL, Transport: proxy, Secret: nameAsSecret}
	card := channel.Card{Title: markup, Sections: []channel.Section{{
		Heading: markup, Fields: []channel.Field{{Label: "A", Text: markup, Block: true}, {Label: "B", Text: markup}, {Text: markup}},
	}, {
		Fields: []channel.Field{{Label: "C", Text: "https://shop.example", Link: true}},
	}}}
	p := channel.Post{Kind: channel.KindDirect, ID: "1", To: "slack:UADA", Card: &card, Role: company.Role{Slack: &company.SlackApp{Token: "BOT"}}}
	if _, err := (slack.Direct{API: api}).Send(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	m := proxy.Posts(t.Context(), "BOT", "DUADA", "")[0]
	var blocks []struct {
		Elements []struct{ Elements []struct{ Type, Text string } }
	}
	json.Unmarshal(m.Blocks, &blocks)
	literal := 0
	for _, part := range blocks[0].Elements {
		for _, e := range part.Elements {
			if e.Type == "text" && e.Text == markup {
				literal++
			}
		}
	}
	if literal != 4 || strings.Count(string(m.Blocks), "evil") != 4 || strings.Contains(m.Text, "<") || strings.Contains(m.Text, "@here") {
		t.Errorf("the message is %q, with %s", m.Text, m.Blocks)
	}
	if !strings.Contains(string(m.Blocks), `{"type":"link","url":"https://shop.example"}`) {
		t.Errorf("our link is missing in %s", m.Blocks)
	}

	pasted := proxy.Say(t.Context(), "UADA", "DUADA", "", string(links.New("ada")))
	thread, err := api.Thread(t.Context(), "BOT", slack.Address{Channel: "DUADA"}, pasted.TS)
	if err != nil || len(thread.Messages) != 1 || thread.Messages[0].Text != links.Removed {
		t.Errorf("an agent would read %+v, %v", thread, err)
	}
}
