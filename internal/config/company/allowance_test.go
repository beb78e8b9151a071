package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
)

func allowanceDoc(keys string) []byte {
	return []byte("company: {name: Acme}\nroles:\n  - {handle: desk, runner: {echo: {}}, " + keys + "}")
}

func TestAllowance(t *testing.T) {
	for value, want := range map[string]string{
		``: "{{0 0 0 0} 0 map[]}",
		`{budget: 50 %, jobs: 40, files: 1GiB, connections: "500", anonymous: 100%}`: "{{50 40 1073741824 500} 100 map[]}",
		`{api_tokens: {site: {budget: 5%}, app: }}`:                                  "map[app:{0 0 0 0} site:{5 0 0 0}]",
		`null`:                                   "{{0 0 0 0} 0 map[]}",
		`{api_tokens: {app: null}}`:              "map[app:{0 0 0 0}]",
		`50%`:                                    "not a map",
		`{connections: 1000001}`:                 "is outside 1 to",
		`{budget: 50}`:                           "write a share such as 50%",
		`{budget: 0%}`:                           "from 1% to 100%",
		`{anonymous: 101%}`:                      "from 1% to 100%",
		`{jobs: 0}`:                              "is outside 1 to",
		`{files: 20}`:                            "at least 1MiB",
		`{api_tokens: {"Site Key": {}}}`:         "cannot be the name of a token",
		`{api_tokens: {site: {connections: 5}}}`: "connections",
	} {
		c, err := company.Parse("c.yaml", allowanceDoc("allowance: "+value))
		role, _ := c.Role("desk")
		got := fmt.Sprint(role.Allowance)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", value, got, want)
		}
	}
	if _, err := company.Parse("", allowanceDoc("allowance: {api_tokens: {"+strings.Repeat("a: {}, ", 257)+"}}")); !strings.Contains(fmt.Sprint(err), "at most 256") {
		t.Errorf("too many tokens: got %.200v", err)
	}
	if doc := allowanceDoc("allowance: {jobs: 1}"); company.CheckLevel(doc, level.Three) == nil || company.CheckLevel(doc, level.Four) != nil {
		t.Error("allowance does not need level 4")
	}
}

func TestOnlyForStrangers(t *testing.T) {
	const chat = "memory: {scope: sender}, budget: {turns: {day: 9}}, web: "
	for keys, want := range map[string]string{ // for the seat, and for the company
		chat + "{}":               "true true",
		"memory: {scope: sender}": "true true",
		chat + "{secret: site}":   "false false",
		chat + "{}, allowance: {api_tokens: {site: {}}}":       "false false",
		chat + "{}}\n  - {handle: billing, runner: {echo: {}}": "true false",

		chat + "{}, slack: {token: t, app_token: a, allow: []}":         "false false",
		chat + "{}, schedules: [{name: s, every: 1h}]":                  "false false",
		chat + "{}}\nhooks:\n  h: {to: desk, verify: github, secret: s": "false false",
	} {
		c, err := company.Parse("c.yaml", allowanceDoc(keys))
		desk, _ := c.Role("desk")
		if got := fmt.Sprint(c.OnlyForStrangers("desk", desk), c.OnlyForStrangers("", desk)); err != nil || got != want || c.OnlyForStrangers("billing", desk) {
			t.Errorf("%s: got %s, %v; want %s", keys, got, err, want)
		}
	}
}
