package wrapper_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// The filter stands in for a build, and deletes a file after a try has listed it.
func TestVanishingFileDoesNotStopSaving(t *testing.T) {
	r := newRig(t, plain)
	s := r.begin()
	r.sh("work", `echo 'c filter=x' >.gitattributes; git config filter.x.clean 'rm -rf d; cat'; mkdir d; touch d/e; echo 1 >c`)
	r.save(s)

	r.retry(r.checkpoint())
	r.collect()
	if got := r.changes(r.plan.Start); got != "A:.gitattributes A:c" {
		t.Errorf("pushed %q", got)
	}
}

// `git status` locks the index and changes nothing. Here each lock is replaced by the next, so there is always one.
func TestReadingGitDoesNotStopSaving(t *testing.T) {
	r := newRig(t, plain)
	r.plan.Every = time.Hour
	s, err := r.plan.Begin()
	if err != nil {
		t.Fatal(err)
	}
	r.sh("work", "echo 2 >a; touch .git/index.lock")

	loop := exec.Command("sh", "-c", "while touch next && mv next index.lock && test ! -e ../../stop; do :; done")
	loop.Dir = filepath.Join(r.plan.Dir, ".git")
	if err := loop.Start(); err != nil {
		t.Fatal(err)
	}
	defer loop.Wait()
	defer r.sh(".", "touch stop")

	if s.Save(); r.checkpoint() == nil {
		t.Errorf("got %+v after %d failures", s.Saving, s.Failures())
	}
}

func TestNameThatGitRejectsIsNotDroppedSilently(t *testing.T) {
	r := newRig(t, plain)
	r.sh("work", "touch c .GIT")
	if report := r.collect(); !strings.Contains(report.Refusal, ".GIT") {
		t.Errorf("got %+v", report)
	}
}
