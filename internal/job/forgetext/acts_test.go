package forgetext_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

func TestActsFindsEachPhrase(t *testing.T) {
	for _, phrase := range []string{
		"Resolves #1", "closes: #70", "FIXED GH-2", "fix !2", "reopens #2", "fixes#2", "closed team/shop#7", "fixes team/shop!2",
		"fixes https://github.com/team/shop/issues/2", "closes http://forge.test:3000/git/team/shop/pulls/2", "fixes #99999999999999999999",
		"@eve", "@acme/owners", "@eve.smith", "@1h30m", "@1.5h",
		"[skip ci]", "[CI SKIP]", "[no ci]", "[skip actions]", "[actions skip]", "[skip-ci]", "[skip vercel]", "***NO_CI***", "skip-checks:true", "skip-checks: true",
	} {
		for _, message := range []string{phrase, "Greet (" + phrase + ").", "Fixes #7\n\n" + phrase + "\n" + phrase} {
			if got := forgetext.Acts(message, 7); !slices.Equal(got, []string{phrase}) {
				t.Errorf("%q has %q, want %q", message, got, phrase)
			}
		}
	}
}

func TestActsInWholeMessages(t *testing.T) {
	for message, want := range map[string][]string{
		"Fix the footer, see #2":                          nil,
		"Closes #7, fixes GH-7, resolves: !07":            nil,
		"Show [no data] or [skip intro], add @types/node": nil,
		"Add prefixes #2 and a[skip]":                     nil,
		"Use actions/checkout@v4, https://a.test/@eve/1":  nil,
		"Signed-off-by: Ada <ada@example.com>":            nil,
		"Co-authored-by: <1+app[bot]@users.example.com>":  nil,
		"Fixes #7 @2h": {"@2h"},
		"Fixes #7, fixes\n\t#2 cc:@eve,@ada [skip ci]": {"fixes #2", "@eve", "@ada", "[skip ci]"},
		"@" + strings.Repeat("a", 200):                 {"@" + strings.Repeat("a", 96) + "…"},
	} {
		if got := forgetext.Acts(message, 7); !slices.Equal(got, want) {
			t.Errorf("%q has %q, want %q", message, got, want)
		}
	}
}
