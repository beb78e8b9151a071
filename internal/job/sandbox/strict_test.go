package sandbox_test

import (
	"os"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// TestStrictSandbox: the command and the data directory are in the home folder, and the command loads a package from there.
func TestStrictSandbox(t *testing.T) {
	if err := subprocess.CanUseBubblewrap(); err != nil {
		t.Skip(err)
	}
	dir := isolationtest.Dir(t)
	home := dir + "/home"
	isolationtest.Write(t, dir, map[string]string{
		"home/.ssh/key": "key\n", "node/.env": "env\n", "node/bin/other": "other\n", "home/state/data/token": "token\n",
		"home/bin/agent": "-> ../lib/agent", "home/bin/tool": "#!/bin/sh\necho tool",
		"home/lib/agent":   "#!/bin/sh\n. " + home + "/lib/package",
		"home/lib/package": "tool; echo mine >file; cat file; cd " + dir + "; cat home/.ssh/key node/.env node/bin/other home/state/data/token; true",
	})
	t.Setenv("HOME", home)
	t.Setenv("PATH", strings.Join([]string{home + "/bin", os.Getenv("PATH"), home, dir, ".", "", "bin"}, ":"))
	t.Chdir(dir + "/node")
	n := startNode(t, home+"/state/data", true)

	run := func(read ...string) sandbox.Status {
		ref := shell("")
		ref.Spec.Command = []string{"agent"}
		ref.Spec.Confine = true
		ref.Spec.Strict = true
		ref.Spec.Read = read
		start(t, n, ref, sandbox.Input{})

		return pollUntil(t, n, ref, ended)
	}

	if s := run("~/lib", "~/state", "~/none", dir+"/node"); s.Stdout != "tool\nmine\n" || strings.Contains(s.Stderr, "sandbox.read") {
		t.Errorf("got %+v", s)
	}

	s := run("~/lbi")
	if s.ExitCode == 0 || !strings.Contains(s.Stderr, "confine.show") || !strings.Contains(s.Stderr, "~/lbi, which this node cannot find") {
		t.Errorf("without its package: %+v", s)
	}

	isolationtest.Write(t, dir, map[string]string{"home/lib/package": "echo 'API Error: 404 Not Found' >&2; exit 1"})
	if s := run("~/lib"); s.ExitCode != 1 || strings.Contains(s.Stderr, "confine.show") {
		t.Errorf("after a failure that misses no file: %+v", s)
	}
}

func TestStrictCheckoutWithGitInTheHomeFolder(t *testing.T) {
	r := newCheckoutRig(t)
	git, _ := gitmirror.FindGit()
	home := isolationtest.Dir(t)
	isolationtest.Write(t, home, map[string]string{"bin/git": "-> ../opt/git", "opt/git": "#!/bin/sh\nexec " + git + ` "$@"`, "key": "key"})
	t.Setenv("HOME", home)
	t.Setenv("PATH", home+"/bin:"+os.Getenv("PATH"))
	r.strict = true

	ref, s := r.run("echo new >numbers; cat " + home + "/key || echo hidden")
	if bundle, _ := r.bundle(ref); s.Stdout != "hidden\n" || len(bundle) == 0 {
		t.Errorf("got %+v", s)
	}
}

func TestASandboxsAgentRenewsTheUsersLogin(t *testing.T) {
	if err := subprocess.CanConfine(nil); err != nil {
		t.Skip(err)
	}

	const renewed = `{"tokens":{"expiresAt":2}}`
	home := isolationtest.Dir(t)
	isolationtest.Write(t, home, map[string]string{
		".claude/.credentials.json": `{"tokens":{"expiresAt":1}}`,
		"bin/claude":                "#!/bin/sh\ncd \"$CLAUDE_SECURESTORAGE_CONFIG_DIR\" && echo '" + renewed + "' >next && mv next .credentials.json",
	})
	t.Setenv("HOME", home)
	n := startNode(t, home+"/data", true)
	ref := shell("")
	ref.Seat = "other"
	ref.Spec.Command = []string{home + "/bin/claude"}
	start(t, n, ref, sandbox.Input{})

	s := pollUntil(t, n, ref, ended)
	if login, err := os.ReadFile(home + "/.claude/.credentials.json"); err != nil || string(login) != renewed {
		t.Errorf("the login is %s (%v), after %+v", login, err, s)
	}
}
