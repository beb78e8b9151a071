package gitmirror_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/gitmirror"
)

func TestWarningAboutCommits(t *testing.T) {
	const helpers = `say() { command git -c user.name=dev -c user.email=dev@tenure.invalid commit -q --allow-empty "$@"; }
		hers() { git commit -q --allow-empty -m "Fixes #900 $*"; }
	`
	for name, c := range map[string]struct {
		script string
		want   []string // each once
	}{
		"plain":           {"say -m 'Greet, see #2'", nil},
		"its own issue":   {"say -m 'Closes #1'", nil},
		"a merge of main": {"on_main hers too; say -m x; command git -c user.name=dev -c user.email=dev@tenure.invalid merge -q --no-edit main", nil},
		"phrases":         {"say -m 'Resolves #2' -m 'cc @eve [skip ci]'; say -m @eve; say -m x", []string{"`Resolves #2` in ", "`@eve`", "`[skip ci]`", "Warning"}},
		"an author":       {"say -m x --author 'Ada `@eve <ada@example.org>'", []string{"`Ada ?@eve <ada@example.org>` in ", "Warning"}},
		"an address":      {"say -m x --author 'dev <ada@example.org>'", []string{"`dev <ada@example.org>`"}},
		"a committer":     {"git commit -q --allow-empty -m x --author 'dev <dev@tenure.invalid>'", []string{"`a <a@example.org>`"}},
		"an encoding":     {"git config i18n.commitEncoding IBM037; say -m 'Fixes #2'", []string{"`Fixes #2`", "Warning"}},
		"many":            {`say -m "$(seq -f 'fixes #%.0f' 2 500)" --author 'Ada <a@b>'`, []string{"`fixes #11`", "and more", "`Ada <a@b>`"}},
		"a long message":  {"say -m 'fixes #2'; { seq 200000; echo 'fixes #3'; } | say -F -", []string{"too long to be checked", "`fixes #2`"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			r.push.Start = r.sh(helpers + "hers; git push -q origin HEAD; git rev-parse HEAD")

			got, err := r.mustStage(helpers+c.script).Warning(t.Context(), "dev")
			if err != nil || (got == "") != (c.want == nil) || len(got) > 1000 || strings.Contains(got, "#900") {
				t.Errorf("got %q, %v", got, err)
			}
			for _, want := range c.want {
				if strings.Count(got, want) != 1 {
					t.Errorf("want %q once in %q", want, got)
				}
			}
		})
	}
}

func FuzzWarning(f *testing.F) {
	wellFormed := regexp.MustCompile("^(Warning: [a-z ,]+:\n(- `[^`\n]*` in 0123456789ab\n){1,10}(- and more\n)?\n){0,3}\n?\n?$")
	f.Add([]byte("author A `<a@b> 1 +0000\ncommitter \xff\n\n    Fixes\n    #2\n"))

	f.Fuzz(func(t *testing.T, commit []byte) {
		var r gitmirror.Review
		r.Add(append([]byte("0123456789abcdef\n"), commit...))
		if got := r.Warning(); !wellFormed.MatchString(got + "\n\n") {
			t.Errorf("got %q", got)
		}
	})
}
