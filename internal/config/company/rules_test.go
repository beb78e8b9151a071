package company_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// ruledDoc has a role with each of these keys, named a, b and so on.
func ruledDoc(keys ...string) []byte {
	doc := "company: {name: Acme}\nservers: {shop: {url: \"https://shop.example/mcp\"}}\nroles:\n"
	for i, k := range keys {
		doc += fmt.Sprintf("  - {handle: %c, runner: {model: {prompt: p, style: json}}, servers: [shop], %s}\n", 'a'+i, k)
	}
	return []byte(doc)
}

const (
	someRule    = `rules: [{tool: shop__refund, when: args.amount > 50, then: Deny}]`
	someBinding = `bind: {"shop__*": {customer: requester.user}}, issuers: "token:app"`
)

func TestBadRulesAreRefused(t *testing.T) {
	for keys, want := range map[string]string{
		`rules: [{then: deny}]`:                                                   "write tool: SERVER__TOOL",
		`rules: [{tool: send}]`:                                                   "write then: deny",
		`rules: [{tool: send, then: allow}]`:                                      "nothing that a rule can do",
		`rules: [{tool: "shop__a, shop__b", then: deny}]`:                         "can match no tool",
		`rules: [{tool: send, when: amount > 50, then: deny}]`:                    "undeclared reference to 'amount'",
		`rules: [{tool: send, when: , then: deny}]`:                               "when",
		`rules: [{tool: send, total: {of: args.n}, then: deny}]`:                  "has no limit",
		`rules: [{tool: send, total: , then: deny}]`:                              "total",
		`rules: [{tool: send, total: {day: -1}, then: deny}]`:                     "not a valid limit",
		`rules: [{tool: send, total: {day: 2e12}, then: deny}]`:                   "not a valid limit",
		`rules: [{tool: send, total: {day: 1, per: visitor}, then: deny}]`:        "write seat or user",
		`rules: [{tool: send, total: {day: 1, of: args.n > 1}, then: deny}]`:      "not a number",
		`bind: {shop__a: {customer: user}}`:                                       "not a field of the requester",
		`bind: {shop__a: {customer: requester.id}}`:                               "not a field of the requester",
		`bind: {shop__a: }`:                                                       "binds nothing",
		`bind: {send: {to: requester.user}}`:                                      "only the tools of servers",
		`bind: {"shop__*": {c: requester.user}, shop__a: {C: requester.channel}}`: "another entry binds",
		`issuers: [support]`:                                                      "is no issuer",
	} {
		if _, err := company.Parse("", ruledDoc(keys)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", keys, err, want)
		}
	}
}

func TestRulesNeedLevelFour(t *testing.T) {
	for _, keys := range []string{someRule, someBinding} {
		c, err := company.Parse("", ruledDoc("title: t", keys))
		if err != nil || !c.UsesRequester() || company.CheckLevel(ruledDoc(keys), level.Three) == nil || company.CheckLevel(ruledDoc(keys), level.Four) != nil {
			t.Errorf("%s: %v", keys, err)
		}
	}
	if c, _ := company.Parse("", ruledDoc("approve: [send]")); c.UsesRequester() {
		t.Error("approve counts as a rule")
	}
}

func TestRulesThatDoLessThanTheySeemToAreWarnedOf(t *testing.T) {
	chat := func(more string) string {
		return `memory: {scope: sender}, budget: {turns: {day: 5}}, web: {origins: ["https://shop.example"]` + more + `}`
	}
	shell := func(host string) string { return `, confine: bwrap, sandbox: {command: [sh]}, network: [` + host + `]` }
	for _, c := range []struct {
		roles []string
		want  string
	}{
		{[]string{someRule + ", " + someBinding}, ""},
		{[]string{`rules: [{tool: bank__pay, then: deny}]`}, "can match no tool"},
		{[]string{`bind: {shop__a: {c: requester.sender}}`}, "is not verified"},
		{[]string{`bind: {shop__a: {c: requester.user}}`}, "no web chat with sign-in and no issuers"},
		{[]string{chat("") + `, bind: {shop__a: {c: requester.user}}`}, "add web.secret"},
		{[]string{chat(", secret: site") + `, bind: {shop__a: {c: requester.user}}, issuers: ["web:a"]`}, ""},
		{[]string{`issuers: ["web:typo"]`}, `"web:typo" names no seat`},
		{[]string{`issuers: ["web:b"]`, chat("")}, `"web:b" names no seat whose web chat signs users in`},
		{[]string{someRule + shell("shop.example")}, "a can reach the server shop directly"},
		{[]string{"approve: [shop__refund]", "approve: [shop__refund]" + shell(`"*.example"`)}, "b can reach the server shop directly, past the rules and approvals of a"},
		{[]string{someRule + shell(`"shop.example:80"`)}, ""},
		{[]string{"approve: [send]" + shell("shop.example")}, ""},
		{[]string{someRule, "title: t"}, "b can call shop__refund without a rule"},
		{[]string{someBinding, "tools: {shop: [refund]}"}, "b can call shop__refund without a rule or binding that a has"},
		{[]string{someRule, "tools: {shop: [search]}"}, ""},
		{[]string{someRule, someRule}, ""},
		{[]string{someBinding, someBinding}, ""},
	} {
		got := company.Warnings("", ruledDoc(c.roles...))
		if c.want == "" && len(got) > 0 || c.want != "" && !strings.Contains(got.Error(), c.want) {
			t.Errorf("%q: got %v, want %q", c.roles, got, c.want)
		}
	}
}

func TestUnmatchedRules(t *testing.T) {
	c, _ := company.Parse("", ruledDoc(someRule+", "+someBinding))
	if got := c.Roles[0].UnmatchedRules([]string{"shop__search"}); !slices.Equal(got, []string{"shop__refund"}) {
		t.Errorf("got %q", got)
	}
	if got := c.Roles[0].UnmatchedRules(nil); len(got) != 2 {
		t.Errorf("got %q", got)
	}
}
