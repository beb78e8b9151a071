package gitmirror_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/job/gitmirror"
)

func TestGitHubsRefusalsAboutWorkflows(t *testing.T) {
	const (
		ofApp   = "refusing to allow a GitHub App to create or update workflow `.github/workflows/ci.yml` without `workflows` permission"
		ofToken = "refusing to allow a Personal Access Token to create or update workflow `.github/workflows/ci.yml` without `workflow` scope"
		timeout = "Unable to determine if workflow can be created or updated due to timeout; `workflows` scope may be required."
		bump    = "on_main put .github/workflows/ci.yml 2; "
		advice  = "Then write a comment"
	)
	for name, c := range map[string]struct {
		script, reason           string
		exists, rejected, behind bool
		want                     string
	}{
		"a timeout":            {script: bump + "put a 1", reason: timeout, want: "due to timeout"},
		"behind":               {script: bump + "put a 1", reason: ofApp, rejected: true, behind: true},
		"behind after a merge": {script: bump + "git merge -q main; put a 1; on_main put .github/workflows/b.yml 1", reason: ofToken, rejected: true, behind: true},
		"an existing branch":   {script: bump + "put a 1", reason: ofApp, exists: true, rejected: true, want: advice},
		"a changed workflow":   {script: bump + "put .github/workflows/mine.yml 1", reason: ofToken, rejected: true, want: advice},
		"not behind":           {script: "on_main put b 1; put a 1", reason: ofApp, rejected: true, want: advice},
		"another reason":       {script: bump + "put a 1", reason: "unsigned", rejected: true, want: "unsigned"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newRig(t)
			r.repo.Protect = nil
			if c.exists {
				r.push.Old = r.sh("git push -q origin HEAD; git rev-parse HEAD")
			}

			staged := r.mustStage(c.script)
			r.refuseWith(c.reason)
			err := staged.Push(t.Context())
			if err == nil || errors.Is(err, gitmirror.ErrRejected) != c.rejected || errors.Is(err, gitmirror.ErrBehind) != c.behind || !strings.Contains(err.Error(), c.want) {
				t.Errorf("got %v", err)
			}
		})
	}
}

// refuseWith has the forge give a reason in the status of the branch, as GitHub does. Of git's hooks, only proc-receive can.
func (r *rig) refuseWith(reason string) {
	r.Helper()
	const hook = `#!/bin/sh
packet() { printf '%04x%s0000' $((${#1} + 4)) "$1"; }
skip() { while n=$((0x$(dd bs=1 count=4 2>/dev/null))); [ $n != 0 ]; do dd bs=1 count=$((n - 4)) >/dev/null 2>&1; done; }
skip; packet version=1; skip; packet "ng ` + ref + ` $(cat reason)"
`
	forge := filepath.Join(r.dir, "shop.git")
	r.sh("git -C ../shop.git config receive.procReceiveRefs refs/heads/tenure")
	if err := errors.Join(os.WriteFile(forge+"/reason", []byte(reason), 0o600), os.WriteFile(forge+"/hooks/proc-receive", []byte(hook), 0o700)); err != nil {
		r.Fatal(err)
	}
}
