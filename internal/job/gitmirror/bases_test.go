package gitmirror_test

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// branchOff gives the forge a branch that is one script ahead of main, and returns its head.
func (r *rig) branchOff(name, script string) string {
	return r.sh("git checkout -q --detach main; " + script + "; git push -q origin HEAD:refs/heads/" + name + "; git rev-parse HEAD; git checkout -q tenure/dev/1")
}

func TestRolesWithDifferentBasesShareAClone(t *testing.T) {
	r := newRig(t)
	heads := map[string]string{"": r.push.Start, "develop": r.branchOff("develop", "put a 1"), "release/1.2": r.branchOff("release/1.2", "put b 1")}

	var roles sync.WaitGroup
	for base, head := range heads {
		repo := r.repo
		repo.Base = base
		roles.Go(func() {
			for range 2 {
				if b, err := r.Read(t.Context(), repo, events.JobPush{Ref: ref}); err != nil || b.Base != head {
					t.Errorf("%q: got %+v and %v, want %s", base, b, err, head)
				}
			}
		})
	}
	roles.Wait()

	r.sh("git push -q origin :release/1.2")
	r.repo.Base = "release"
	if head := r.branchOff("release", "put c 1"); r.read().Base != head {
		t.Error("the deleted release/1.2 is in the way of release")
	}
}

func TestProtectFollowsTheBase(t *testing.T) {
	const merge = "put a 1; git merge -q --no-edit "
	for name, c := range map[string]struct {
		ofRole, ofPull, script string
		declined               bool
	}{
		"the role's":                   {ofRole: "develop", script: merge + "origin/develop"},
		"the pull request's":           {ofRole: "main", ofPull: "develop", script: merge + "origin/develop"},
		"another branch":               {script: merge + "origin/develop", declined: true},
		"not the pull request's":       {ofRole: "develop", ofPull: "main", script: merge + "origin/develop", declined: true},
		"a merge that undoes it":       {ofPull: "develop", script: merge + "-s ours origin/develop", declined: true},
		"merged into main and deleted": {ofPull: "develop", script: merge + "origin/develop; git push -q origin origin/develop:main :develop"},
		"only deleted":                 {ofPull: "develop", script: merge + "origin/develop; git push -q origin :develop", declined: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			r.branchOff("develop", "put .github/ci.yml 2")
			r.repo.Base = c.ofRole
			r.push.Base = c.ofPull

			_, err := r.stage(c.script)
			declined := errors.As(err, new(*job.DeclinedError)) && strings.Contains(err.Error(), "`.github`")
			if declined != c.declined || (err != nil && !declined) {
				t.Errorf("got %v", err)
			}
		})
	}
}

func TestMissingBaseStopsALaunchButNoPush(t *testing.T) {
	r := newRig(t)
	develop := r.branchOff("develop", "put a 1")
	r.sh("git push -q origin main:refs/tags/v1")
	r.repo.Base = "v1"
	if _, err := r.Read(t.Context(), r.repo, events.JobPush{Ref: ref}); err == nil || !strings.Contains(err.Error(), `no branch "v1"; create it`) {
		t.Errorf("before a launch: got %v", err)
	}

	r.push.Base = "deleted"
	if b := r.read(); b.Base != r.push.Start {
		t.Errorf("without either base: got %+v, want the default branch", b)
	}
	r.repo.Base = "develop"
	if b := r.read(); b.Base != develop {
		t.Errorf("without the pull request's base: got %+v, want the role's", b)
	}
}

func TestUnmatchedReadsTheBase(t *testing.T) {
	r := newRig(t)
	r.branchOff("develop", "rm -r deploy; put secret/keys 1")
	r.repo.Base = "develop"

	if got, err := r.Unmatched(t.Context(), r.repo); err != nil || !slices.Equal(got, []string{".gitea", "deploy/run.sh"}) {
		t.Errorf("got %q and %v", got, err)
	}
}

// A writer moves the pull request from main to develop, has develop merged into it, and moves it back.
func TestProtectAfterThePullRequestHasMovedBack(t *testing.T) {
	for script, declined := range map[string]bool{
		"put b 1":              false,
		"put .github/ci.yml 1": false, // as on main
		"put .github/ci.yml 3": true,
		"git checkout -q --detach origin/develop; put .github/ci.yml 3; git push -q origin HEAD:develop; " +
			"git checkout -q tenure/dev/1; git merge -q --no-edit origin/develop": true,
	} {
		r := newRig(t)
		r.branchOff("develop", "put .github/ci.yml 2")
		head := r.sh("put a 1; git merge -q --no-edit origin/develop; git push -q origin HEAD; git rev-parse HEAD")
		r.push = events.JobPush{Ref: ref, Old: head, Start: head, Base: "main"}

		_, err := r.stage(script)
		if got := errors.As(err, new(*job.DeclinedError)); got != declined || (err != nil && !got) {
			t.Errorf("%s: got %v", script, err)
		}
	}
}

func TestWorkOutlivesABaseThatIsSquashedAndDeleted(t *testing.T) {
	r := newRig(t)
	r.branchOff("feature", "put .github/ci.yml 2; put b 1")
	r.push.Base = "feature"
	r.read() // as before the launch

	staged := r.mustStage(`put a 1; git merge -q --no-edit origin/feature; git bundle create -q ../bundle HEAD ^origin/feature
		git checkout -q main; git merge -q --squash origin/feature; save; git push -q origin main :feature`)
	defer staged.Close()

	if err := staged.Push(t.Context()); err != nil {
		t.Error(err)
	}
}
