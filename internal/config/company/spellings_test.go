package company_test

import (
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

// seatWith returns a document whose seat a has these keys, and can name the server shop.
func seatWith(keys string) string {
	if !strings.Contains(keys, "runner:") {
		keys += ", runner: {exec: [x]}"
	}
	return "servers: {shop: {url: 'http://a'}}\nroles: [{handle: a, " + keys + "}]\n"
}

func named(doc string) []byte {
	if !strings.Contains(doc, "roles:") {
		doc += "\nroles: [{handle: a, runner: {echo: {}}}]"
	}
	return []byte("company: {name: Acme}\n" + doc)
}

const (
	chat    = "memory: {scope: sender}, budget: {turns: {day: 1}}, "
	mailbox = "email_account: {address: a@a.example, imap: 'imaps://a', smtp: 'smtps://a', "
)

func TestOneWayToSpellValues(t *testing.T) {
	for _, c := range []struct{ doc, newer, older string }{
		{seatWith("runner: {model: {prompt: p, history: %s}}"), "32k", "32000"},
		{"roles:\n- handle: a\n  runner: {echo: {}}\n  concurrency: %s", "1,000", "1000"},
		{seatWith(chat + "web: {limits: {day: %s}}"), `"2,000"`, "2000"},
		{seatWith("limits: {processes: %s}"), "1_000", "1000"},
		{seatWith(mailbox + "password: p, allow: [], max_replies: %s}"), "1.5k", "1500"},
		{"providers: {openai: {concurrency: %s}}", "1e3", "1000"},

		{seatWith(chat + "web: {secret: s, require_sign_in: %s}"), "yes", "true"},
		{seatWith("runner: {exec: [x], acts_outside: %s}"), "Off", "false"},
		{seatWith("runner: {exec: [x], keep_alive: 1m, multiplex: %s}"), `"true"`, "true"},

		{seatWith("memory: {scope: %s}"), "Sender", "sender"},
		{"roles: [{handle: h, kind: human, access: %s}]", "Decide", "decide"},
		{"roles: [{handle: h, kind: %s}]", "Human", "human"},
		{seatWith("when_broken: %s"), "AGAIN", "again"},
		{seatWith("confine: %s"), "Bwrap", "bwrap"},
		{seatWith("learning: {by: %s}"), "Runner", "runner"},
		{seatWith("seat_tools: [%s]"), "Recall", "recall"},
		{seatWith("sandbox: {command: [x], provider: %s}"), "Local", "local"},
		{seatWith("runner: {agent: %s, prompt: p}"), "Codex", "codex"},
		{seatWith("runner: {agent: codex, prompt: p, session: %s}"), "Conversation", "conversation"},
		{"hooks: {h: {to: a, secret: s, verify: %s}}", "GitHub", "github"},
		{"providers: {p: {url: 'http://a', api: %s}}", "Anthropic", "anthropic"},
		{"servers: {s: {command: [x], effects: %s}}", "Here", "here"},

		{seatWith(mailbox + "password: p, allow: %s}"), `"*"`, `["*"]`},
		{seatWith("slack: {token: t, app_token: a, allow: %s}"), "C0123", `["C0123"]`},
		{seatWith("servers: %s"), "shop", `["shop"]`},
		{seatWith("servers: [shop], tools: {shop: %s}"), "refund", `["refund"]`},
		{seatWith("approve: %s"), "send", `["send"]`},
		{seatWith("seat_tools: %s"), "recall", `["recall"]`},
		{seatWith("runner: {exec: %s}"), "./agent", `["./agent"]`},
		{"servers: {s: {command: [x], reads: %s}}", "get", `["get"]`},

		{seatWith(mailbox + "allow: [], password: %s}"), `"${secret:p}"`, "p"},
		{seatWith("secrets: {a: %s}"), `"${secret:p}"`, "p"},
		{"callbacks: {c: {url: 'https://a', secret: %s}}", `"${secret:p}"`, "p"},
	} {
		newer, older := named(fmt.Sprintf(c.doc, c.newer)), named(fmt.Sprintf(c.doc, c.older))
		got, err := company.Parse("", newer)
		want, wantErr := company.Parse("", older)
		if err != nil || wantErr != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s\ngot  %+v, %v\nwant %+v, %v", newer, got, err, want, wantErr)
		}
	}
}

func TestAmbiguousSpellingsAreRefused(t *testing.T) {
	for keys, want := range map[string]string{
		"concurrency: 1.000":                        "write 1000 or 1",
		"concurrency: 010":                          "plain decimal",
		`concurrency: "1,5"`:                        "not a whole number",
		"runner: {exec: [x], acts_outside: 1}":      "true or false",
		"runner: {exec: python agent.py}":           "not a list",
		`approve: "send,shop__refund"`:              "not a list",
		"seat_tools: none":                          "[] for none",
		"seat_tools: All":                           "remove seat_tools for all",
		"sandbox: {command: [x], provider: docker}": "write local",
		`secrets: {t: other}, slack: {token: "${secret:t}", app_token: a, allow: []}`: "such as other",
	} {
		if _, err := company.Parse("", named(seatWith(keys))); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

func TestASecretInThePlaceOfItsNameIsWarnedOf(t *testing.T) {
	checkWarning(t, seatWith("runner: {echo: {}}, "+chat+mailbox+"allow: [], password: sk-proj-0123456789abcdef}"), "looks like the secret itself")
}

func TestAValueOfTheWrongKindIsOneProblem(t *testing.T) {
	for _, slack := range []string{"{token: t, app_token: a, allow: [{}]}", "{token: {}, app_token: a, allow: []}"} {
		_, err := company.Parse("", named(seatWith(chat+"slack: "+slack)))
		if got := fmt.Sprint(err); !strings.Contains(got, "not text") || strings.Contains(got, "\n") {
			t.Errorf("%s: got %v", slack, err)
		}
	}
}

func TestASecretThatHasOneMeaningIsNotRefused(t *testing.T) {
	for _, keys := range []string{
		`secrets: {t: t}, slack: {token: "${secret:t}", app_token: a, allow: []}`,
		`secrets: {t: other}, ` + mailbox + `password: p, allow: [], user: "${secret:t}"}`,
	} {
		if _, err := company.Parse("", named(seatWith(keys))); strings.Contains(fmt.Sprint(err), "ambiguous") {
			t.Errorf("%s: %v", keys, err)
		}
	}
}
