package company_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func triggerDocument(hook, role string) []byte {
	return []byte("company: {name: Acme, timezone: Europe/Berlin}\nhooks: {" + hook + "}\nroles:\n  - {handle: support, runner: {echo: {}}, " + role + "}\n  - {handle: ada, kind: human}\n")
}

func TestTriggerProblems(t *testing.T) {
	hook := func(keys string) []byte { return triggerDocument("h: {verify: github, secret: s, "+keys+"}", "") }
	schedule := func(keys string) []byte { return triggerDocument("", "schedules: [{name: s, "+keys+"}]") }
	for want, doc := range map[string][]byte{
		"write support":          hook("to: suport"),
		"is a human":             hook("to: ada"),
		"unmatched brace":        hook(`to: support, conversation: "{{body.id}}"`),
		"only hook, event":       hook(`to: support, conversation: "{issue.id}"`),
		"without brackets":       hook(`to: support, when: {"body.l[0]": [a]}`),
		"lists no value":         hook(`to: support, when: {event: []}`),
		"has no slack":           hook("to: support, post_to: C1"),
		"remove post_to":         schedule("every: 5s, post_to: C1"),
		"never fires":            schedule(`cron: "0 0 31 apr *"`),
		"needs 5 fields":         schedule(`cron: "0 0 9 * * *"`),
		"both cron and every":    schedule(`cron: "* * * * *", every: 5s`),
		"neither cron nor every": schedule(""),
		"too short":              schedule("every: 4s"),
		"between 10s and 24h":    schedule("every: 5s, catchup: 25h"),
		"not a known time zone":  schedule(`cron: "* * * * *", timezone: Berlin`),
		"used twice":             schedule("every: 5s}, {name: s, every: 5s"),
		"not a JSON number":      schedule("every: 5s, data: {zip: 01234}"),
		"text before the comma":  schedule("every: 5s, data: {text: Read, then sum up}"),
		"over 65536 bytes":       schedule("every: 5s, data: [&a " + strings.Repeat("x", 30_000) + ", *a, *a]"),
		"has no allow":           triggerDocument("", "slack: {token: t, signing_secret: s}"),
		"not a Slack id":         triggerDocument("", `slack: {token: t, signing_secret: s, allow: ["#general"]}`),
		"not the name of a":      triggerDocument("", `slack: {token: xoxb-1-abc, signing_secret: s, allow: ["*"]}`),
	} {
		_, err := company.Parse("company.yaml", doc)
		if p, _ := errors.AsType[company.Problems](err); len(p) != 1 || p[0].Column == 0 || !strings.Contains(p.Error(), want) {
			t.Errorf("got %v, want one problem with %q", err, want)
		}
	}
}

func TestScheduleKeepsItsData(t *testing.T) {
	c, err := company.Parse("company.yaml", triggerDocument("", `schedules: [{name: s, cron: "0 9 * * *", data: {z: [9007199254740993, 1.50, True, ~], a: "<b>"}}]`))
	s, _ := c.Schedule("support", "s")
	if err != nil || s.Timezone != "Europe/Berlin" || string(s.Data) != `{"z":[9007199254740993,1.50,true,null],"a":"<b>"}` {
		t.Errorf("got %s in %q, %v", s.Data, s.Timezone, err)
	}
}

func TestExposedSeatsAreWarnedOf(t *testing.T) {
	const hook, slack = "h: {to: support, verify: github, secret: s}", "slack: {token: t, signing_secret: s, allow: [C1]}"
	for _, c := range []struct {
		hook, role string
		budget     bool
	}{
		{"", "schedules: [{name: s, every: 1h}]", false},
		{hook, "", true},
		{"", slack + ", memory: {}", true},
		{hook, "memory: {scope: seat}", true},
		{hook, "budget: {turns: {day: 5}}", false},
	} {
		got := company.Warnings("company.yaml", triggerDocument(c.hook, c.role)).Error()
		if strings.Contains(got, "memory") || strings.Contains(got, "no budget") != c.budget {
			t.Errorf("%+v: %s", c, got)
		}
	}
}
