package program_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const inPrivateCopy = "TURN_TEST_PRIVATE_COPY"

// runInPrivateCopy runs the test again in a copy of this binary that only its owner may run, beside a bwrap that
// always succeeds. Other tests depend on the mode of the original.
func runInPrivateCopy(t *testing.T) {
	t.Helper()
	self, err := os.Readlink("/proc/self/exe")
	if err != nil {
		t.Skip(err)
	}
	dir := t.TempDir()
	// A file that this process has written may be busy while one of its forks still has it open.
	const prepare = `cp "$0" copy && echo '#!/bin/sh' >bwrap && chmod 700 copy bwrap`
	cmd := exec.CommandContext(t.Context(), "/bin/sh", "-c", prepare, self)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	cmd = exec.CommandContext(t.Context(), filepath.Join(dir, "copy"), "-test.v", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), inPrivateCopy+"=1", "PATH="+dir)
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS") {
		t.Errorf("%v: %s", err, out)
	}
}

func TestCheckAsksWhetherTheRolesUserCanSetUpItsNetwork(t *testing.T) {
	if os.Getenv(inPrivateCopy) == "" {
		runInPrivateCopy(t)
		return
	}
	for want, user := range map[string]*subprocess.User{"user agent cannot run this node's own program": {Name: "agent"}, "<nil>": nil} {
		e := program.Exec{
			Program: []string{"/bin/sh"}, Isolation: isolated(nodeconfig.Config{}), Network: &program.Egress{},
			Env: func(context.Context) (program.Env, error) { return program.Env{User: user}, nil },
		}
		if err := e.Check(t.Context()); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}
