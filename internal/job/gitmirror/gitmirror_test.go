package gitmirror_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
)

const (
	ref   = "refs/heads/tenure/dev/1"
	token = "token-of-the-bot"
)

// A rig has a bare repository as the forge, and one clone in which people and the agent work.
type rig struct {
	*testing.T
	*gitmirror.Mirrors
	dir  string
	repo events.RepositorySpec
	push events.JobPush
}

func newRig(t *testing.T) *rig {
	if _, err := gitmirror.FindGit(); err != nil {
		t.Skip(err)
	}

	r := &rig{T: t, dir: t.TempDir()}
	r.repo = events.RepositorySpec{URL: r.dir + "/shop", Protect: []string{".github", ".gitea", "deploy/run.sh", "secret/keys"}}
	r.restart()
	r.sh(`git init -q --bare -b main ../shop.git; git init -q -b main; git remote add origin ../shop.git
		put .github/ci.yml 1; put deploy/run.sh 1; git push -q origin main; git checkout -qb tenure/dev/1`)
	r.push = events.JobPush{Ref: ref, Start: r.sh("git rev-parse HEAD")}

	return r
}

func (r *rig) restart() {
	r.Mirrors = &gitmirror.Mirrors{Dir: r.dir + "/node: one", Token: func(context.Context, events.RepositorySpec) (string, error) { return token, nil }}
}

func (r *rig) sh(script string) string {
	r.Helper()
	const prelude = `mkdir -p work; cd work
		git() { command git -c user.name=a -c user.email=a@example.org "$@"; }
		save() { git add -A; git commit -qm work; }
		put() { mkdir -p "$(dirname "$1")"; echo "$2" >"$1"; save; }
		on_main() { git checkout -q main; "$@"; git push -qf origin main; git checkout -q -; }
	`
	cmd := exec.CommandContext(r.Context(), "sh", "-ec", prelude+script)
	cmd.Dir = r.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1"}

	out, err := cmd.CombinedOutput()
	if err != nil {
		r.Fatalf("%s: %v: %s", script, err, out)
	}

	return strings.TrimSpace(string(out))
}

func (r *rig) read() gitmirror.Branch {
	r.Helper()
	b, err := r.Read(r.Context(), r.repo, r.push)
	if err != nil {
		r.Fatal(err)
	}

	return b
}

// stage runs an agent's script, which may write its own bundle.
func (r *rig) stage(script string) (gitmirror.Staged, error) {
	r.Helper()
	r.sh("rm -f ../bundle; " + script + "; [ -e ../bundle ] || git bundle create -q ../bundle HEAD ^origin/main")
	bundle, _ := os.ReadFile(r.dir + "/bundle")

	return r.Stage(r.Context(), r.repo, r.push, r.read().Base, bundle)
}

func (r *rig) mustStage(script string) gitmirror.Staged {
	r.Helper()
	staged, err := r.stage(script)
	if err != nil {
		r.Fatal(err)
	}

	r.push.New = staged.Commit()

	return staged
}

func TestWhatMayBePushed(t *testing.T) {
	const forged = `forge() { { printf '# v2 git bundle\n%s HEAD\n\n' $1; echo $2 | git pack-objects -q --stdout $3; } >../bundle; }; `
	for name, c := range map[string]struct{ script, declined string }{
		"a file":                   {"put a 1", ""},
		"beside a protected path":  {"put deploy/other 1; put secret/keys.md 1; put .github2 1", ""},
		"behind main":              {"on_main put .github/ci.yml 2; put a 1", ""},
		"a merge of main":          {"on_main put .github/ci.yml 2; put a 1; git merge -q --no-edit main", ""},
		"a merge that undoes main": {"on_main put .github/ci.yml 2; put a 1; git merge -q --no-edit -s ours main", "`.github`"},
		"a changed workflow":       {"put .github/ci.yml 2", "`.github`"},
		"a new protected folder":   {"put .gitea/workflows/x.yml 1", "`.gitea`"},
		"a removal":                {"rm -r deploy; save", "`deploy/run.sh`"},
		"a mode":                   {"chmod +x deploy/run.sh; save", "`deploy/run.sh`"},
		"a link above":             {"ln -s mine secret; put mine/keys 1", "`secret/keys`"},
		"an amended commit":        {"git commit -q --amend -m other", "does not continue"},
		"a .git entry":             {`git update-ref HEAD $(git commit-tree -m x -p HEAD $({ git ls-tree HEAD; printf '040000 tree %s\t.git\n' $(git rev-parse HEAD:deploy); } | git mktree))`, "malformed"},
		"a missing object":         {forged + "put a 1; forge $(git rev-parse HEAD HEAD)", "malformed"},
		"a tag":                    {forged + "put a 1; git tag -m x v1; forge $(git rev-parse v1 v1) --revs", "lacks the commit"},
		// The pack has only the header of a blob of 300 MiB.
		"a huge file": {`printf '# v2 git bundle\n%s HEAD\n\nPACK\0\0\0\2\0\0\0\1\260\200\200\260\11' $(git rev-parse HEAD) >../bundle`, "a file of 256 MiB or more"},
		"no bundle":   {"echo hello >../bundle", "not a git bundle"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			staged, err := r.stage(c.script)
			declined, final := errors.AsType[*job.DeclinedError](err)
			if c.declined == "" && err == nil {
				staged.Close()
			} else if c.declined == "" || !final || !strings.Contains(declined.Why, c.declined) {
				t.Errorf("got %v, want %q", err, c.declined)
			}

			if left, _ := os.ReadDir(r.Dir); len(left) != 1 {
				t.Errorf("the node has %v, want only the clone", left)
			}
		})
	}
}

func TestPushIsRepeatableAndOverwritesNothing(t *testing.T) {
	r := newRig(t)
	first := r.mustStage("put a 1")
	if b := r.read(); b.Head != "" || b.HasNew {
		t.Fatalf("before the push: %+v", b)
	}
	if err := errors.Join(first.Push(t.Context()), first.Push(t.Context())); err != nil {
		t.Fatal(err)
	}

	hers := r.sh("put b 1; git push -q origin HEAD; git rev-parse HEAD")
	if err := first.Push(t.Context()); !errors.Is(err, gitmirror.ErrRejected) {
		t.Errorf("a late push: %v", err)
	}
	if b := r.read(); b.Head != hers || !b.HasNew {
		t.Errorf("after a person's commit: %+v", b)
	}

	// She takes her commit back. A plain push would bring it back.
	r.push = events.JobPush{Ref: ref, Old: hers, Start: hers}
	second := r.mustStage("put c 1")
	r.sh("git push -qf origin HEAD~2:" + ref)
	if err := second.Push(t.Context()); !errors.Is(err, gitmirror.ErrRejected) {
		t.Errorf("a push onto a rewound branch: %v", err)
	}

	r.push.New = hers
	if b := r.read(); b.Head != first.Commit() || b.HasNew {
		t.Errorf("after the rewinding: %+v", b)
	}

	r.sh("git push -q origin :" + ref)
	if b := r.read(); b.Head != "" {
		t.Errorf("after the deletion: %+v", b)
	}
}

func TestRejectionHasTheForgesReason(t *testing.T) {
	r := newRig(t)
	staged := r.mustStage(`put a 1; h=../shop.git/hooks/pre-receive; printf '#!/bin/sh\necho unsigned, says ` + token + `; exit 1' >$h; chmod +x $h`)
	if err := staged.Push(t.Context()); !errors.Is(err, gitmirror.ErrRejected) || !strings.Contains(err.Error(), "unsigned") || strings.Contains(err.Error(), token) {
		t.Errorf("got %v", err)
	}

	r.sh(`printf '#!/bin/sh\necho Internal Server Error; exit 1' >../shop.git/hooks/pre-receive`)
	if err := staged.Push(t.Context()); err == nil || errors.Is(err, gitmirror.ErrRejected) {
		t.Errorf("a busy forge: got %v", err)
	}

	r.sh(`rm ../shop.git/hooks/pre-receive; git push -q origin main:refs/heads/tenure`)
	if err := staged.Push(t.Context()); !errors.Is(err, gitmirror.ErrRejected) {
		t.Errorf("a branch in the way: got %v", err)
	}
}

func TestRewrittenDefaultBranch(t *testing.T) {
	if _, err := newRig(t).stage("on_main git commit -q --amend -m other; put a 1"); !errors.Is(err, gitmirror.ErrStartLost) {
		t.Errorf("got %v", err)
	}
}

func TestGitHasNoSettingsOfTheMachine(t *testing.T) {
	r := newRig(t)
	r.sh(`printf '[protocol]\nallow = never\n' >../.gitconfig`)
	t.Setenv("HOME", r.dir)
	t.Setenv("GIT_CONFIG_GLOBAL", r.dir+"/.gitconfig")

	if b := r.read(); b.Base != r.push.Start {
		t.Errorf("got %+v", b)
	}
}

func TestTokenFollowsNoRedirect(t *testing.T) {
	r := newRig(t)
	forge := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		if _, password, _ := req.BasicAuth(); password != token || !strings.HasPrefix(req.URL.Path, "/team/shop.git/") {
			t.Errorf("%s was requested with %q", req.URL, password)
		}
		http.Redirect(w, req, "/other.git/info/refs?service=git-upload-pack", http.StatusFound)
	}))
	defer forge.Close()

	t.Setenv("no_proxy", "*")
	r.repo.URL = forge.URL + "/team/shop"
	if _, err := r.Read(t.Context(), r.repo, r.push); err == nil || !strings.Contains(err.Error(), "302") {
		t.Errorf("got %v", err)
	}
}

func TestNodeCleansUpAfterAKill(t *testing.T) {
	r := newRig(t)
	r.mustStage("put a 1")
	clone := filepath.Join(r.Dir, events.RowKey(r.repo.URL))
	main := r.sh("on_main put b 1; git rev-parse main; cd '" + clone + "'; : >refs/base.lock; mkdir ../unused; touch -t 200001010000 ../unused")

	r.restart()
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	r.Mirrors.Run(ended)

	if left, _ := filepath.Glob(r.Dir + "/*"); len(left) != 1 || left[0] != clone {
		t.Errorf("the node has %q, want only the clone", left)
	}
	if b := r.read(); b.Base != main {
		t.Errorf("got %+v", b)
	}
}

func TestDamagedCloneIsReplaced(t *testing.T) {
	r := newRig(t)
	r.read()
	for _, files := range []string{"objects/??/*", "config", "HEAD", "packed-refs"} {
		r.sh(`cd '` + r.Dir + `'/*; for f in ` + files + `; do rm -f $f; echo [ >$f; done`)
		r.restart()
		r.Read(t.Context(), r.repo, r.push) // which finds the damage
		if b := r.read(); b.Base != r.push.Start {
			t.Errorf("%s: got %+v", files, b)
		}
	}
}

func FuzzSplitBundle(f *testing.F) {
	id := strings.Repeat("a", 40)
	f.Add([]byte("# v2 git bundle\n-" + id + " subject \xff\n" + id + " HEAD\n\nPACK\n\n"))
	f.Add([]byte("# v2 git bundle\n--upload-pack=x HEAD\n\n"))
	f.Fuzz(func(t *testing.T, bundle []byte) {
		commit, pack, err := gitmirror.SplitBundle(bundle)
		raw, _ := hex.DecodeString(commit)
		if err == nil && (len(raw) != 20 || !bytes.HasSuffix(bundle, pack)) {
			t.Errorf("got %q and %q", commit, pack)
		}
	})
}
