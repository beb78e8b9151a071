package wrapper_test

import (
	"cmp"
	"strconv"
	"strings"
	"testing"
)

// The next launch gets the commits and the new files, and cannot push a conflict as if it were resolved.
func TestACommandThatEndsInAConflictKeepsItsCommits(t *testing.T) {
	for name, c := range endings {
		if !strings.Contains(c.refusal, "conflict in") && !strings.Contains(c.refusal, "rebase") && name != "am" && name != "picks" {
			continue
		}

		for _, code := range []int{0, 1} {
			t.Run(name+", exit "+strconv.Itoa(code), func(t *testing.T) {
				t.Parallel()
				r := newRig(t, cmp.Or(c.forge, plain))
				s := r.begin()
				script := "touch first; commit; " + c.command + "\ntouch new; git rev-parse tenure/dev/7 >../tip; exit " + strconv.Itoa(code)
				if got := s.Supervise(functions + "{ " + script + "; } >/dev/null 2>&1"); got != code || s.Skipped != "" {
					t.Fatalf("got the code %d and %+v", got, s.Saving)
				}
				if code == 0 && !strings.Contains(r.sh("tmp", "cat job-report"), c.refusal) {
					t.Errorf("the report is %s", r.sh("tmp", "cat job-report"))
				}

				r.retry(r.checkpoint())
				r.sh("work", `test -e first -a -e new -a ! -e .git/MERGE_HEAD; test $(git rev-parse HEAD) = $(cat ../tip)`)
				hasMarkers := r.sh("work", "grep -ls '^<<<<<<<' a || true") != ""
				if report := r.collect(); (report.Refusal != "") != hasMarkers {
					t.Errorf("markers: %t; got %+v", hasMarkers, report)
				}
				r.sh("forge", "git diff --quiet pushed $(cat ../tip) -- a || test ! -s ../tmp/job-bundle")
			})
		}
	}
}

func TestUnfinishedChangesAreKeptInTheStash(t *testing.T) {
	for name, command := range map[string]string{
		"merge":             diverge + merge + "echo edited >b",
		"rebase":            diverge + "git rebase origin/main || echo edited >b",
		"rebase, committed": diverge + "git rebase origin/main || echo 4 >a; echo edited >b; commit",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, plain)
			r.begin().Supervise(functions + "{ " + command + "; exit 1; } >/dev/null 2>&1")

			r.retry(r.checkpoint())
			if got := r.sh("work", "cat a b; git log --all --format= -p b | grep edited | uniq"); got != "2\n1\n+edited" {
				t.Errorf("got %q", got)
			}
		})
	}
}

func TestARebaseThatWasTakenBackIsNotPushed(t *testing.T) {
	r := newRig(t, plain)
	r.begin()
	r.sh("work", "git switch -qc unfinished-rebase; echo 2 >a; commit; git switch -q -")

	r.collect()
	r.sh("tmp", "test ! -s job-bundle")
}

// A proposal's next job has a branch of its own.
func TestWorkIsRestoredForAnotherBranch(t *testing.T) {
	for command, want := range map[string]string{"echo 2 >a; commit": "M:a", "touch c": "A:c"} {
		r := newRig(t, plain)
		s := r.begin()
		r.sh("work", command)
		r.save(s)

		r.plan.Branch = "tenure/dev/next"
		r.retry(r.checkpoint())
		if report := r.collect(); report.Refusal+report.Notes != "" || r.changes(r.plan.Start) != want {
			t.Errorf("after %q, pushed %q with %+v", command, r.changes(r.plan.Start), report)
		}
	}
}

func TestAConflictThatCannotBeTakenBackIsNotSaved(t *testing.T) {
	r := newRig(t, plain)
	s := r.begin()
	s.Supervise(functions + "{ " + endings["binary"].command + "echo 2 >b; touch .git/refs/stash.lock; exit 1; } >/dev/null 2>&1")
	if r.checkpoint() != nil || !strings.Contains(s.Skipped, "conflict") {
		t.Errorf("got %+v", s.Saving)
	}
}
