package company_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func TestARoleAcceptsOnlyItsOwnChatAndItsIssuers(t *testing.T) {
	r := company.Role{Handle: "a", Issuers: []string{"token:app", "web:b"}}
	for issuer, want := range map[string]bool{
		"web:a": true, "web:b": true, "token:app": true, "": false, "web:c": false, "token:a": false, "web:app": false,
	} {
		if r.Accepts(issuer) != want {
			t.Errorf("%q is accepted: %t", issuer, !want)
		}
	}
}

func TestBindingsApplyOnlyToTheServerToolsTheyName(t *testing.T) {
	r := company.Role{Bind: []company.Binding{{Tool: "*"}, {Tool: "shop__refund"}}}
	for tool, want := range map[string]int{"shop__refund": 2, "shop__stock": 1, "send": 0} {
		if got := r.Bound(tool); len(got) != want {
			t.Errorf("%s has %v", tool, got)
		}
	}
}

func TestRulesAndBindingsNeedAnAgentThatCallsTools(t *testing.T) {
	for role, want := range map[string]string{"kind: human": "a human calls no tools", "runner: {echo: {}}": "an echo calls no tools"} {
		for _, key := range []string{"rules: [{tool: send, then: deny}]", "bind: {web__a: {c: requester.user}}", "issuers: ['token:app']", "approval_titles: {send: x}"} {
			if _, err := company.Parse("", riskDocument("", role+", "+key)); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%s with %s: got %v", role, key, err)
			}
		}
	}
}

func TestIssuersNeedANameAndReasonsAreShort(t *testing.T) {
	for keys, want := range map[string]string{
		`issuers: ["web:"]`:    "is no issuer",
		`issuers: ["slack:a"]`: "is no issuer",
		`rules: [{tool: send, then: deny, reason: ` + strings.Repeat("x", 501) + `}]`: "at most 500",
	} {
		if _, err := company.Parse("", ruledDoc(keys)); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%.50s: got %v, want %q", keys, err, want)
		}
	}
}

func TestWaysAroundRulesAndBindingsAreWarnedOf(t *testing.T) {
	const (
		ruled = "MODEL, servers: [web], rules: [{tool: web__refund, then: deny}]"
		bound = "MODEL, servers: [web], issuers: ['token:app'], bind: {web__refund: {c: requester.user}}"
	)
	for roles, want := range map[string]string{
		"AGENT, rules: [{tool: send, then: deny}]": "",
		bound + " | AGENT":                         "",
		bound + " | AGENT, user: b":                "",
		ruled + ", approve: [web__refund] | MODEL, servers: [web], approve: [web__refund]": "",
		bound + ", approve: [web__refund] | MODEL, servers: [web], approve: [web__refund]": "",
		bound + " | " + strings.Replace(bound, "{c:", "{d:", 1):                            "b can call web__refund without a rule or binding",
		bound + " | " + ruled: "b can call web__refund without a rule or binding",
	} {
		got := company.Warnings("", riskDocument("", roles))
		if want == "" && len(got) > 0 || !strings.Contains(fmt.Sprint(got), want) {
			t.Errorf("%s: got %v, want %q", roles, got, want)
		}
	}
}

func TestAPlainHTTPServerIsReachedOnPort80(t *testing.T) {
	for host, want := range map[string]bool{"shop.example:80": true, "shop.example:443": false} {
		doc := string(ruledDoc(someRule + `, confine: bwrap, sandbox: {command: [sh]}, network: ["` + host + `"]`))
		got := company.Warnings("", []byte(strings.Replace(doc, "https:", "http:", 1)))
		if strings.Contains(fmt.Sprint(got), "can reach the server shop directly") != want {
			t.Errorf("with %s: got %v", host, got)
		}
	}
}
