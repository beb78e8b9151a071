package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestACP(t *testing.T) {
	document := func(keys string) []byte { return []byte("company: {name: Acme}\nroles: [{handle: a, " + keys + "}]") }
	const agent = "runner: {acp: [gemini, --acp], prompt: Help."
	for keys, want := range map[string]string{
		agent + "}":                                     "[gemini --acp] []",
		agent + ", permit: []}":                         "[gemini --acp] []",
		agent + ", permit: [read, Edit]}":               "[gemini --acp] [read edit]",
		agent + ", permit: execute}":                    "[gemini --acp] [execute]",
		agent + ", permit: [shell]}":                    `"shell" is not a kind of tool`,
		agent + ", args: [-m]}":                         "arguments into acp",
		agent + ", keep_alive: 1m}":                     "only for exec",
		agent + "}, budget: {usd: {day: 5}}":            "has no price",
		"runner: {acp: [gemini]}":                       "what the agent is to do",
		"runner: {acp: [], prompt: p}":                  "names no program",
		"runner: {agent: codex, prompt: p, permit: []}": "only for acp",
	} {
		c, err := company.Parse("", document(keys))
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprint(c.Roles[0].Runner.Agent.Command, c.Roles[0].Runner.Permit())
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", keys, got, want)
		}
	}
	if company.CheckLevel(document(agent+"}"), level.Two) == nil || company.CheckLevel(document(agent+", permit: [read]}"), level.Three) != nil {
		t.Error("it needs level 3, and no more")
	}
}
