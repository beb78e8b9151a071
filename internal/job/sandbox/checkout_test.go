package sandbox_test

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/hex"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/cgi"
	"net/http/httptest"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// checkoutRig has a node, and a forge that lets the secret "token" read and push.
type checkoutRig struct {
	*testing.T
	node  node
	forge http.ServeMux
	dir   string
	repo  events.RepositorySpec
	push  events.JobPush
	env   map[string]string

	strict bool
}

func newCheckoutRig(t *testing.T) *checkoutRig {
	git, noGit := gitmirror.FindGit()
	_, noCurl := exec.LookPath("curl")
	if err := errors.Join(noGit, noCurl, subprocess.CanIsolateNetwork()); err != nil {
		t.Skip(err)
	}

	r := &checkoutRig{T: t, node: startNode(t, t.TempDir(), true), dir: t.TempDir()}
	r.push.Ref = "refs/heads/tenure/dev/7"
	r.push.Start = r.sh(`git init -q -b main first; cd first; seq 1000 >numbers; echo postgres-for-tests >HEAD; git add .
		git -c user.name=a -c user.email=a@example.org commit -qm first
		git clone -q --bare -c uploadpack.allowFilter=true -c http.receivepack=true . ../team/shop.git
		git clone -q --bare . ../team/other.git; git rev-parse --verify HEAD`)

	backend := &cgi.Handler{Path: git, Args: []string{"http-backend"}, Env: []string{"GIT_PROJECT_ROOT=" + r.dir, "GIT_HTTP_EXPORT_ALL=1"}}
	r.forge.HandleFunc("/", func(w http.ResponseWriter, req *http.Request) {
		w.Header().Set("Set-Cookie", "session=private")
		if _, got, _ := req.BasicAuth(); got != token || req.UserAgent() == "broken" {
			http.Error(w, "private", http.StatusUnauthorized)
			return
		}
		backend.ServeHTTP(w, req)
	})

	forge := httptest.NewServer(&r.forge)
	t.Cleanup(forge.Close)
	r.repo = events.RepositorySpec{URL: forge.URL + "/team/shop", API: "gitea", Token: "token"}

	return r
}

func (r *checkoutRig) sh(script string) string {
	r.Helper()
	cmd := exec.CommandContext(r.Context(), "sh", "-ec", script)
	cmd.Dir = r.dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH")}

	out, err := cmd.CombinedOutput()
	if err != nil {
		r.Fatalf("%v: %s", err, out)
	}

	return strings.TrimSpace(string(out))
}

func (r *checkoutRig) run(script string) (sandbox.Ref, sandbox.Status) {
	ref := shell(script)
	ref.Spec.Env = r.env
	ref.Spec.Secrets = map[string]string{"npm": "npm", "db": "db"}
	ref.Spec.Confine = true
	ref.Spec.Strict = r.strict
	ref.Spec.Network = &events.NetworkSpec{}
	ref.Spec.Repository = &r.repo
	start(r.T, r.node, ref, sandbox.Input{Stdin: "the brief", Push: r.push})

	return ref, pollUntil(r.T, r.node, ref, ended)
}

func (r *checkoutRig) bundle(ref sandbox.Ref) (all []byte, lost bool) {
	for {
		chunk, err := r.node.Read(r.Context(), ref, sandbox.BundleFile, int64(len(all)))
		if err != nil {
			r.Fatal(err)
		}
		if len(chunk.Data) == 0 {
			return all, chunk.Lost
		}
		all = append(all, chunk.Data...)
	}
}

func TestCheckoutsWorkReachesTheBranch(t *testing.T) {
	r := newCheckoutRig(t)
	ref, s := r.run(`cat >>numbers; git commit -qam mine; head -c 600000 /dev/urandom >left; git branch --show-current
		printf '#!/bin/sh\nexit 1' >.git/hooks/pre-commit; chmod +x .git/hooks/pre-commit
		git config core.fsmonitor 'touch ` + r.dir + `/escaped; false'`)
	if s.ExitCode != 0 || !strings.HasSuffix(s.Stdout, "own commits: `left`.\n\ntenure/dev/7\n") {
		t.Fatalf("got %+v", s)
	}

	t.Setenv("no_proxy", "*")
	holder := &gitmirror.Mirrors{Dir: t.TempDir(), Token: func(ctx context.Context, _ events.RepositorySpec) (string, error) { return secrets(ctx, "token") }}
	bundle, _ := r.bundle(ref)
	branch, unread := holder.Read(t.Context(), r.repo, r.push)
	staged, err := holder.Stage(t.Context(), r.repo, r.push, branch.Base, bundle)
	if err == nil {
		err = staged.Push(t.Context())
	}
	if err != nil {
		t.Fatal(unread, err)
	}

	got := r.sh(`test ! -e escaped; cd team/shop.git; git log --format='%an: %s' main..tenure/dev/7; git show tenure/dev/7:numbers | tail -1`)
	if got != "dev: Work on issue #7\ndev: mine\nthe brief" {
		t.Errorf("the branch has %q", got)
	}
}

func TestCheckoutCanOnlyRead(t *testing.T) {
	r := newCheckoutRig(t)
	_, s := r.run(`url=$(git remote get-url origin)
		git fetch -q && ! git push -q origin HEAD:refs/heads/mine || exit
		ask() { curl -s --path-as-is -o /dev/null -w '%{http_code} ' "$@"; }
		ask -d 0000 $url/git-receive-pack
		ask "$url/info/refs?service=git-upload-pack&service=git-receive-pack"
		ask "$url/../other.git/info/refs?service=git-upload-pack"
		ask "${url%/*}/api/v1/user"
		for agent in git broken; do curl -si -A $agent "$url/info/refs?service=git-upload-pack"; done | grep -ac private
		cat /proc/[0-9]*/environ /proc/[0-9]*/cmdline .git/config | od -An -v -tx1 | tr -d ' \n'`)

	answers, visible, _ := strings.Cut(s.Stdout, "\n")
	if answers != "403 403 403 403 0" || !logHas("can only read")(s) || strings.Contains(visible, hex.EncodeToString([]byte(token))) {
		t.Errorf("got %.100q and %s", s.Stdout, s.Stderr)
	}
	if got := r.sh("git -C team/shop.git branch"); got != "* main" {
		t.Errorf("the forge has %q", got)
	}
}

func TestCheckoutWithoutCommitsToPush(t *testing.T) {
	r := newCheckoutRig(t)
	for script, want := range map[string]struct {
		code int
		why  string
	}{
		`true`:                     {},
		`echo x >file; exit 3`:     {code: 3},
		`echo x >file; kill -9 $$`: {code: 137},
		`ln -s "$PWD/file" "$TMPDIR/job-bundle"; echo {} >"$TMPDIR/job-report"; kill -9 $PPID`: {1, "no regular file"},
		`head -c 33600000 /dev/urandom >large`:                                                 {1, "32 MiB, and their largest file is `large`"},
		`echo x >file; rm -rf .git`:                                                            {1, "the command succeeded, but Tenure failed"},
		`echo x >file; chmod 500 "$TMPDIR"`:                                                    {1, "the command succeeded, but Tenure failed"},
	} {
		ref, s := r.run("git config core.compression 0; " + script)
		bundle, lost := r.bundle(ref)
		endsRight := s.ExitCode == want.code && strings.Contains(s.Why, want.why) && s.Unpushed == (want.code == 1)
		if !endsRight || len(bundle) > 0 || lost != (want.code != 0) {
			t.Errorf("%s: got %+v and a bundle of %d bytes", script, s, len(bundle))
		}
	}

	if _, s := r.run(`: >"$TMPDIR/job-unready"; exit 128`); s.State != sandbox.Missing {
		t.Errorf("a failed clone: got %+v", s)
	}
}

func TestCheckoutWithoutAnIssue(t *testing.T) {
	r := newCheckoutRig(t)
	r.push.Ref = ""
	ref, _ := r.run(`git branch --show-current >>notes; cat notes`)

	ref.Launch++
	start(t, r.node, ref, sandbox.Input{Push: r.push})
	s := pollUntil(t, r.node, ref, ended)
	if _, lost := r.bundle(ref); !lost || s.Stdout != "main\nmain\n" {
		t.Errorf("got %+v", s)
	}
}

func TestCheckoutsSecretIsChecked(t *testing.T) {
	if _, err := gitmirror.FindGit(); err != nil {
		t.Skip(err)
	}

	for name, want := range map[string]string{"absent": `no secret "absent"`, "token": "TOKEN would give the command"} {
		spec := shell("").Spec
		spec.Repository = &events.RepositorySpec{Token: name}
		if err := sandbox.Check(t.Context(), spec, secrets, isolationIn("")("dev", spec)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestCheckoutsSecretIsNotInTheKeepersEnvironment(t *testing.T) {
	t.Setenv("FORGE_TOKEN", token)
	if slices.Contains(sandbox.KeeperEnv(token), "FORGE_TOKEN="+token) {
		t.Error("the keeper has FORGE_TOKEN")
	}
}

func TestCheckoutThatEndsOnAnotherBranch(t *testing.T) {
	r := newCheckoutRig(t)
	for _, script := range []string{
		`git commit -qam mine; git checkout -q main; echo >test.log; echo >HEAD`,
		`git checkout -qb fix; git commit -qam mine; git checkout -q -`,
		`git branch -m mine`,
		`echo 1 >log; git add .; git commit -qm mine; git checkout -q main; echo 2 >log`,
		`git checkout -qb fix; git commit -qam mine; git checkout -q main; echo >log`,
		`git checkout -qb fix; echo 1 >log; git add .; git commit -qm mine; git checkout -q main; echo 2 >log`,
		`git stash -q; git checkout -qb try; echo wrong >numbers; git commit -qam try; git checkout -q -; git stash pop`,
		`git commit -qam theirs; git update-ref refs/remotes/origin/other HEAD; git checkout -q main`,
	} {
		ref, s := r.run("echo fixed >numbers; " + script)
		bundle, _ := r.bundle(ref)
		if len(bundle) == 0 {
			t.Fatalf("%s: there is no bundle: %+v", script, s)
		}
		os.WriteFile(r.dir+"/bundle", bundle, 0o600)
		if got := r.sh("cd first; git fetch -q ../bundle HEAD; git show FETCH_HEAD:numbers"); got != "fixed" {
			t.Errorf("%s: the work is lost: %+v", script, s)
		}
		if strings.Contains(script, "-qb fix") && !strings.Contains(s.Stdout, "taken from the branch `fix`") {
			t.Errorf("%s: the reply does not name the branch: %+v", script, s)
		}
	}
}

func TestCheckoutPublishesNoSecret(t *testing.T) {
	r := newCheckoutRig(t)
	r.env = map[string]string{"NPM": "${secret:npm}", "DB": "${secret:db}"}
	r.node.Secrets = func(_ context.Context, name string) (string, error) {
		return map[string]string{"token": token, "db": "postgres-for-tests", "npm": "-BEGIN\n\n-npm_$(a)*\\secret\n"}[name], nil
	}

	for script, leaks := range map[string]bool{
		`echo -BEGIN $DB >file`:                                                                 false,
		`printenv NPM | sed "s/^/++ /" >.npmrc`:                                                 true,
		`printf '\0%s' "$NPM" >numbers; git commit -qam a; rm numbers`:                          true,
		`git commit -q --allow-empty -m "$NPM"`:                                                 true,
		`printenv NPM | sed "s,^,++ b/," >patch`:                                                true,
		`git mv numbers "./$(printenv NPM | tail -2)"`:                                          true,
		`git commit -q --allow-empty -m a --author "$(printenv NPM | tail -2) <a@example.org>"`: true,
		`printenv JOB_SECRETS >file; true`:                                                      false,
	} {
		ref, s := r.run(script)
		if _, lost := r.bundle(ref); lost != leaks || strings.Contains(s.Why, "contain a secret") != leaks {
			t.Errorf("%s: got %+v", script, s)
		}
	}
}

func TestCheckoutOfAnAppAsksOnlyToRead(t *testing.T) {
	r := newCheckoutRig(t)
	key, _ := rsa.GenerateKey(rand.Reader, 2048)
	r.node.Secrets = func(context.Context, string) (string, error) {
		return string(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)})), nil
	}
	r.repo = events.RepositorySpec{URL: r.repo.URL, API: "github", AppID: "1", AppKey: "key"}

	r.forge.HandleFunc("/api/v3/", func(w http.ResponseWriter, req *http.Request) {
		if body, _ := io.ReadAll(req.Body); req.Method == http.MethodPost && !strings.Contains(string(body), `"permissions":{"contents":"read"}`) {
			t.Errorf("the keeper has asked for %s", body)
		}
		fmt.Fprintf(w, `{"id":1,"token":%q,"permissions":{"contents":"write","issues":"write","pull_requests":"write"}}`, token)
	})
	if _, s := r.run("tail -1 numbers"); s.Stdout != "1000\n" {
		t.Errorf("got %+v", s)
	}
}

func TestCheckoutKeepsTheQuestion(t *testing.T) {
	r := newCheckoutRig(t)
	const ask = `; echo output; echo "Which one?" >"$JOB_QUESTION_FILE"`

	if _, s := r.run(`echo 1 >>numbers; git stash -q` + ask); !strings.HasSuffix(s.Question, "applied them too.\n\nWhich one?") {
		t.Errorf("with a note: got %+v", s)
	}

	_, s := r.run(`echo 1 >numbers; git stash -q; echo 2 >numbers; git commit -qam two; git stash pop` + ask)
	if s.Stdout != "Which one?" || !strings.Contains(s.Why, "conflict in `numbers`") {
		t.Errorf("with a refusal: got %+v", s)
	}
}

func TestCheckoutsNotesOutlastALongOutput(t *testing.T) {
	_, s := newCheckoutRig(t).run(`echo 1 >>numbers; git stash -q; seq 50000`)
	if !strings.Contains(s.Stdout, "its beginning is missing") || !strings.HasPrefix(s.Stdout, "The command left changes in `git stash`") || !strings.HasSuffix(s.Stdout, "\n50000\n") {
		t.Errorf("got %.100q", s.Stdout)
	}
}

// A sandbox has no right to read every folder, even if the test runs as root.
func TestCheckoutNamesAnUnreadableFolder(t *testing.T) {
	_, s := newCheckoutRig(t).run(`mkdir data; touch data/new; chmod 300 data`)
	if !strings.Contains(s.Stdout, "new files in them were left out: `data/`") {
		t.Errorf("got %+v", s)
	}
}
