package wrapper_test

import (
	"strings"
	"testing"
)

// failAfterQuestion returns the checkpoint of a launch that began on the pushed branch of its job. The rig is then that of the
// next job, which begins at the base with a branch of its own.
func (r *rig) failAfterQuestion(command string) []byte {
	r.Helper()
	base := r.plan.Start
	r.plan.Branch = "tenure/dev/job-first"
	r.plan.Start = r.sh("forge", `git checkout -qb tenure/dev/job-first; seq 300000 >half; commit; git rev-parse HEAD; git checkout -q main`)

	s := r.retry(nil)
	r.sh("work", command)
	r.save(s)

	r.plan.Branch = "tenure/dev/job-next"
	r.plan.Start = base

	return r.checkpoint()
}

func TestTheNextProposalPushesWhatWasPushedBeforeAQuestionToo(t *testing.T) {
	for name, command := range map[string]string{
		"committed":   "echo 1 >rest; echo more >>half; commit",
		"uncommitted": "echo 1 >rest; echo more >>half",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, plain)
			if s := r.retry(r.failAfterQuestion(command)); !s.Restored {
				t.Fatalf("got %+v", s.Saving)
			}

			r.sh("forge", "git branch -qD tenure/dev/job-first; git reflog expire --expire=now --all; git gc -q --prune=now")
			report := r.collect()
			if got := r.changes(r.plan.Start); got != "A:half A:rest" {
				t.Errorf("pushed %q; the report is %+v", got, report)
			}
		})
	}
}

func TestTheNextProposalPushesInheritedCommitsWithoutAnyOfItsOwn(t *testing.T) {
	t.Parallel()
	r := newRig(t, plain)
	if s := r.retry(r.failAfterQuestion("echo 1 >scratch")); !s.Restored {
		t.Fatalf("got %+v", s.Saving)
	}

	r.sh("work", "rm scratch")
	report := r.collect()
	if got := r.changes(r.plan.Start); got != "A:half" {
		t.Errorf("pushed %q; the report is %+v", got, report)
	}
}

func TestTheNextProposalStartsAfreshIfTheWorkDoesNotFit(t *testing.T) {
	for name, change := range map[string]string{
		"the branch is gone": "git branch -qD tenure/dev/job-first; git reflog expire --expire=now --all; git gc -q --prune=now",
		"another start":      "echo 1 >theirs; commit",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t, plain)
			checkpoint := r.failAfterQuestion("echo 1 >rest; commit")
			r.plan.Start = r.sh("forge", change+"; git rev-parse HEAD")

			s := r.retry(checkpoint)
			if s.Restored || !strings.Contains(s.Afresh, "another commit, or on a branch that is gone") {
				t.Errorf("got %+v", s.Saving)
			}
		})
	}
}
