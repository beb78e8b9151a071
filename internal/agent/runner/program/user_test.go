package program_test

import (
	"context"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// anotherUser returns a user for programs, and a folder that the user can reach.
func anotherUser(t *testing.T, number string) (*subprocess.User, subprocess.Folder) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root can run programs as another user")
	}
	user, err := subprocess.FindUser(number)
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.Chmod(filepath.Dir(dir), 0o711); err != nil { // a test's folders are closed to others
		t.Fatal(err)
	}
	return user, subprocess.Folder{Path: filepath.Join(dir, "seat"), Below: dir}
}

// processesOf counts the live processes of a user.
func processesOf(t *testing.T, user *subprocess.User) (n int) {
	t.Helper()
	folders, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		t.Fatal(err)
	}
	for _, folder := range folders {
		info, err := os.Stat(folder)
		if err != nil || info.Sys().(*syscall.Stat_t).Uid != user.UID {
			continue
		}
		if stat, _ := os.ReadFile(filepath.Join(folder, "stat")); len(stat) > 0 && !strings.Contains(string(stat), ") Z ") {
			n++
		}
	}
	return n
}

// TestOtherUsersProgramsEnd: what another user's program has started ends with its turn, and what a node
// that was killed left of it ends with the sweep (H7).
func TestOtherUsersProgramsEnd(t *testing.T) {
	t.Parallel()
	user, folder := anotherUser(t, "54323")
	e, _ := execOf(t)
	e.Program = []string{"sh", "-c", `read -r turn; trap "" TERM; setsid sleep 10000 & echo '{"type":"done","reply":1}'; wait`}
	e.Env = func(context.Context) (program.Env, error) { return program.Env{User: user}, nil }
	e.Folder = folder
	if reply, err := e.Run(t.Context(), runnertest.Request(), nil); err != nil || string(reply.JSON) != "1" {
		t.Fatalf("got %s, %v", reply.JSON, err)
	}
	if n := processesOf(t, user); n != 0 {
		t.Errorf("%d processes are left", n)
	}

	left := exec.Command("sleep", "10000")
	left.Env = []string{"TENURE_CHILD=" + ownDir("user") + "/node-0:00000001/writer/3/1/"}
	left.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: user.UID, Gid: user.GID}}
	if err := left.Start(); err != nil {
		t.Fatal(err)
	}
	if ended, err := subprocess.SweepLeftovers(t.Context(), &subprocess.Started{}, ownDir("user")); ended != 1 || err != nil {
		t.Errorf("the sweep ended %d, %v", ended, err)
	}
	_ = left.Wait()
}

// TestAgentOfAnotherUserFindsItsTools: it can read the file that names the gateway, which no other user can.
func TestAgentOfAnotherUserFindsItsTools(t *testing.T) {
	t.Parallel()
	user, folder := anotherUser(t, "54324")
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	e, _ := execOf(t)
	e.Env = func(context.Context) (program.Env, error) { return program.Env{User: user}, nil }
	e.Folder = folder
	kind := program.CLIKind{
		Program: []string{"sh", "-c", "cat {config} >&2; stat -c '%U %a' {config} >&2"},
		Config:  func(string, string) []byte { return []byte("the gateway\n") }, Says: program.CLIKinds["claude-code"].Says,
	}
	_, err = program.CLI{Exec: e, Kind: kind, Gateway: gateway.New(l)}.Run(t.Context(), runnertest.Request(), nil)
	if err == nil || !strings.Contains(err.Error(), "its last words: the gateway | UNKNOWN 600") {
		t.Errorf("got %v", err)
	}
}
