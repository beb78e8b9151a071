package company_test

import (
	"reflect"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/config/company"
)

func withRoles(roles string) []byte { return []byte("company: {name: Acme}\nroles:\n" + roles) }

func TestSpellingsMeanTheSame(t *testing.T) {
	for _, c := range [][2]string{
		{
			"- {handle: a, env: {PORT: 8080, V: 1.10, M: 0755, ON: True}, limits: {memory: 2G}, runner: {exec: [sleep, 5], timeout: 1d}}",
			`- {handle: a, env: {PORT: "8080", V: "1.10", M: "0755", ON: "True"}, limits: {memory: 2GiB}, runner: {exec: [sleep, "5"], timeout: 24h}}`,
		},
		{"- {handle: a, limits: {memory: 1e3MB}, runner: {exec: [sh]}}", "- {handle: a, limits: {memory: 1GB}, runner: {exec: [sh]}}"},
		{
			"- &a {handle: a, title: A, kind: human}\n- &b {title: B, <<: *a, handle: b}\n- <<: [*b, *a]\n  handle: c",
			"- {handle: a, title: A, kind: human}\n- {handle: b, title: B, kind: human}\n- {handle: c, title: B, kind: human}",
		},
		{"- handle: a\n  secrets:\n    # a: b\n  runner:\n    echo:\n", "- {handle: a, secrets: {}, runner: {echo: {}}}"},
	} {
		got, err := company.Parse("", withRoles(c[0]))
		want, wantErr := company.Parse("", withRoles(c[1]))
		if err != nil || wantErr != nil || !reflect.DeepEqual(got.Roles, want.Roles) {
			t.Errorf("%s:\ngot  %+v, %v\nwant %+v, %v", c[0], got.Roles, err, want.Roles, wantErr)
		}
	}
}

func TestErrorsNameTheCause(t *testing.T) {
	for roles, want := range map[string]string{
		"- handle: a\n  title: Rule: be kind":      "in quotes",
		"- handle: a\n  title: Do this:\n":         "in quotes",
		"- handle: a\n  title: @ada helps":         "in quotes",
		"- handle: a\n  title: \"Hi\" is enough":   "in quotes",
		"- handle: a\n\u00a0\u00a0kind: human":     "4:1: there is a no-break space (U+00A0)",
		"- handle: a\n  kind:\u00a0human":          "4:8: there is a no-break space",
		"- handle: a\n  kind: human\u200b":         "4:14: there is a zero-width space",
		"```\n":                                    "code fence",
		"- {<<: text, handle: a, kind: human}":     "<< takes a map",
		"- {<<: {handle: a, handle: b}, title: T}": "is given twice",
		"": "is empty, not a list",
	} {
		if _, err := company.Parse("", withRoles(roles)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v, want %q", roles, err, want)
		}
	}
}

func TestWarnings(t *testing.T) {
	for line, want := range map[string]string{
		`env: {A: "${GITHUB_TOKEN}"}`:  `f:6:12: roles[0].env.A: "${GITHUB_TOKEN}" is not replaced`,
		`env: {A: "${secrets:gh}"}`:    "${secret:NAME}",
		`env: {A: "${{ secrets.X }}"}`: "${secret:NAME}",
		`env: {A: "/opt/bin:$PATH"}`:   `"$PATH"`,
		`env: {A: ~/cache}`:            "full path",
		`title: “Support”`:             "curly quotes",
		`title: Posts in #general`:     "is a comment",
		`title: Team lead # a remark`:  "",
		"title: 5\u00a0km":             "",
		`env: {A: "$5 ${secret:gh}"}`:  "",
	} {
		doc := withRoles("- handle: a\n  runner: {exec: [sh, -c, 'echo ${A}']}\n  secrets: {gh: github}\n  " + line)
		_, err := company.Parse("f", doc)
		if got := company.Warnings("f", doc).Error(); err != nil || !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, %v; want %q", line, got, err, want)
		}
	}
}

func TestIntegrationProblems(t *testing.T) {
	for text, want := range map[string]string{
		"a: {exec: [x], every: 14s}":              "less than 15s",
		"a: {every: 1h}":                          "has no exec",
		"A B: {exec: [x]}":                        "cannot name",
		"slack: {exec: [x]}":                      "reserved",
		"a: {exec: [x, '${secret:k}']}":           "into env",
		"a: {exec: [x], env: {K: '${secret:k}'}}": "no secret",
	} {
		if _, err := company.Parse("", withRoles("  []\nintegrations: {"+text+"}")); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
