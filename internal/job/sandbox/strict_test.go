package sandbox_test

import (
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/child"
	"github.com/seat-tenure/tenure/internal/agent/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// TestStrictSandbox: the command and the data directory are in the home folder, and the command loads a package from there.
func TestStrictSandbox(t *testing.T) {
	if err := child.CanConfine(); err != nil {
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
	if s.ExitCode == 0 || !strings.Contains(s.Stderr, "add its folder to sandbox.read") || !strings.Contains(s.Stderr, "~/lbi, which this node cannot find") {
		t.Errorf("without its package: %+v", s)
	}
}

func TestStrictHidesBothHomesButNotTheRoot(t *testing.T) {
	dir := isolationtest.Dir(t)
	isolationtest.Write(t, dir, map[string]string{"home/": "", "link": "-> home"})
	t.Setenv("HOME", dir+"/link")
	t.Chdir("/")

	want := []string{dir + "/home"}
	if u, err := user.LookupId(strconv.Itoa(os.Geteuid())); err == nil {
		if home, err := filepath.EvalSymlinks(u.HomeDir); err == nil && home != "/" {
			want = append(want, home)
		}
	}
	if got := sandbox.StrictHere().Private; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
