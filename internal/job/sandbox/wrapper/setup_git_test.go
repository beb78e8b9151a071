package wrapper_test

import (
	"cmp"
	"strings"
	"testing"
)

// The command uses git on files that the setup has changed. The same is pushed with and without a restore in between.
func TestGitAfterSetup(t *testing.T) {
	const (
		rewrite = `echo setup >>lock; mkdir gen; echo setup >gen/code`
		hooks   = `mkdir -p .husky/_; echo '*' >.husky/_/.gitignore; git config core.hooksPath .husky/_
			for h in pre-commit post-checkout post-index-change reference-transaction; do
				printf '#!/bin/sh\necho hook >>a; exit 1\n' >.husky/_/$h; chmod +x .husky/_/$h
			done`
		show = `git diff --name-only main pushed | while read -r f; do echo "$f:$(git show "pushed:$f" 2>/dev/null | xargs)"; done`
	)

	for name, c := range map[string]struct{ setup, command, want string }{
		"no git":    {command: `echo mine >>lock`, want: "lock:1 setup mine"},
		"commit":    {command: `echo other >gen/new; sed -i s/setup/mine./ lock; git commit -qam mine`, want: "gen/new:other\nlock:1 mine."},
		"add":       {command: `echo mine >>lock; git add lock`, want: "lock:1 setup mine"},
		"stash":     {command: `echo mine >>lock; git stash -q; git stash pop -q`, want: "lock:1 setup mine"},
		"undone":    {command: `echo mine >>lock; git checkout -q -- .; echo mine >>lock; git reset -q --hard; git clean -qfd; echo 2 >a`, want: "a:2"},
		"taken out": {command: `echo mine >>lock; commit; git show main:lock >lock; echo 2 >a`, want: "a:2"},
		"merge": {
			setup:   rewrite + "; rm gone",
			command: `echo 2 >a; commit; (cd ../forge; echo 3 | tee lock >gone` + theirs + `git merge -q origin/main; echo mine >>lock`,
			want:    "a:2\nlock:3 mine",
		},
		"rebase": {command: `echo 2 >a; commit; (cd ../forge; echo 3 >lock` + theirs + `git rebase -q origin/main`, want: "a:2"},

		"setup's hooks":  {setup: hooks, command: `echo 2 >a`, want: "a:2"},
		"setup's branch": {setup: `git checkout -qb deps; echo 2 >lock; git commit -qam setup`, command: "true"},
		"setup's stash":  {setup: `echo 2 >lock; git stash -q`, command: `echo 2 >a`, want: "a:2"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, project)
			setup := cmp.Or(c.setup, rewrite)
			s := r.mustSetUp(setup, nil)
			r.sh("work", c.command)
			r.save(s)

			check := func(when string) {
				report := r.collect()
				got := r.sh("forge", show+"; git branch -qD pushed")
				if got != c.want || report.Refusal != "" || strings.Contains(report.Notes, "were left out") {
					t.Errorf("%s: pushed %q, want %q; the report is %+v", when, got, c.want, report)
				}
			}

			check("at first")
			r.mustSetUp(setup, r.checkpoint())
			check("after a restore")
		})
	}
}
