package forgetext_test

import (
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

var mentionCases = map[string]bool{
	"@bot":                       true,
	"@BOT, add a test":           true,
	"Thanks, @bot.":              true,
	"(@bot) **@eve**":            true,
	"**@bot** go":                true,
	"cc @eve @bot":               true,
	"- one\n- @bot two":          true,
	"# @bot":                     true,
	"> earlier\n@bot do it":      true,
	"> earlier\r\n\r\n@bot\r\n":  true,
	"`code` @bot `more`":         true,
	"```\n@bot\n```\n@bot":       true,
	"请@bot修复":                    true,
	"":                           false,
	"bot":                        false,
	"@bot-two @bots @bot_2":      false,
	"@bot.two @bot/team":         false,
	"@bot[bot]":                  false,
	"ada@bot ada@bot.example":    false,
	"@bot@social.example":        false,
	"https://a.example/@bot":     false,
	"`@bot`":                     false,
	"``a ` @bot``":               false,
	"```sh\n@bot\n```":           false,
	"~~~\n@bot":                  false,
	"text\n\n    @bot":           false,
	"> @bot do it\n\nWhy?":       false,
	"- > @bot":                   false,
	"<!-- ask @bot for help -->": false,
}

func TestMentions(t *testing.T) {
	for comment, want := range mentionCases {
		if got := forgetext.Mentions(comment, "bot"); got != want {
			t.Errorf("%q: got %v", comment, got)
		}
	}

	for comment, want := range map[string]bool{"@app go": true, "@App[bot] go": true, "@apps[bot]": false, "@bot": false} {
		if got := forgetext.Mentions(comment, "app[bot]"); got != want {
			t.Errorf("%q of an app: got %v", comment, got)
		}
	}
}

func FuzzMentions(f *testing.F) {
	for comment := range mentionCases {
		f.Add(comment)
	}

	f.Fuzz(func(t *testing.T, comment string) {
		if len(comment) > 1000 { // beyond some thousand marks, code counts too
			t.Skip()
		}
		if forgetext.Mentions(comment, "bot") && !strings.Contains(strings.ToLower(comment), "@bot") {
			t.Error("it mentions the bot without its name")
		}
		if forgetext.Mentions("> "+strings.ReplaceAll(comment, "\n", "\n> "), "bot") {
			t.Error("its quote mentions the bot")
		}

		fence := strings.Repeat("~", len(comment)+3)
		if forgetext.Mentions(fence+"\n"+comment+"\n"+fence, "bot") {
			t.Error("it mentions the bot as code")
		}
		if !forgetext.Mentions("@bot look\n\n"+comment, "bot") {
			t.Error("it hides a mention before it")
		}
	})
}

func BenchmarkMentionsInALongLine(b *testing.B) {
	comment := strings.Repeat("@a ", 20_000)
	for b.Loop() {
		forgetext.Mentions(comment, "bot")
	}
}
