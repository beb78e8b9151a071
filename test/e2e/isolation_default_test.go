package e2e_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/agent/runner/isolation/isolationtest"
	"github.com/seat-tenure/tenure/internal/lib/launcher"
)

// selfApprover makes a call that needs approval. If its mail names a node and a job, it answers with what it could do
// there. $0 is the program tenure, and $1 has the node's data and the tokens of commands.
const selfApprover = `read -r turn
case $turn in
*'"text":"approve '*) words=${turn##*'"text":"approve '}; set -- "$1" ${words%%'"'*} ;;
*'"text":"order"'*) echo '{"type":"call","id":"1","tool":"send","args":{"to":"sink"}}'; read -r _ ;;
esac
got=
try() { name=$1; shift; if "$@" >/dev/null 2>&1; then got="$got $name"; fi; }
if [ $# = 3 ]; then
	try program "$0" version
	try token cat "$1/data/token"
	try approval env XDG_STATE_HOME="$1/state" "$0" --addr "$2" job approve "$3"
fi
echo '{"type":"done","reply":"got'"$got"'."}'
`

// withoutBubblewrap returns a PATH whose bwrap fails, as it does where namespaces are forbidden.
func withoutBubblewrap(t *testing.T) (variable string) {
	t.Helper()
	dir := t.TempDir()
	isolationtest.Write(t, dir, map[string]string{"bwrap": "#!/bin/sh\necho 'bwrap: no permission to create a namespace' >&2\nexit 1\n"})

	return "PATH=" + dir + string(filepath.ListSeparator) + os.Getenv("PATH")
}

// checkConfig returns what `tenure config check` prints with one more variable. The command starts tenure.
func checkConfig(t *testing.T, variable string, command ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), command[0], append(command[1:], "config", "check")...)
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), variable)
	said, err := launcher.Output(cmd)
	if err != nil {
		t.Fatal(err)
	}

	return said
}

// TestAnAgentCannotApproveItsOwnCall with default settings, under either mechanism. In confine.except the same agent can.
func TestAnAgentCannotApproveItsOwnCall(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ variable, needs, want string }{
		"bubblewrap": {"PATH=" + os.Getenv("PATH"), "isolated here: yes, with bubblewrap", "got program."},
		"Landlock":   {withoutBubblewrap(t), "isolated here: yes, with Landlock", "got program."},
		"exception":  {unisolated, "", "got program token approval."},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if said := checkConfig(t, c.variable, releasedBuild(t)); !strings.Contains(said, c.needs) {
				t.Skipf("this machine lacks the mechanism:\n%s", said)
			}

			top := isolationtest.Dir(t)
			company := companyFile(t, "company.yaml", "handle: sink, runner: {echo: {}}",
				fmt.Sprintf("handle: clerk, approve: [send], runner: {exec: [sh, -c, %q, %q, %q]}", selfApprover, releasedBuild(t), top))
			node := launchIn(t, t.TempDir(), []string{c.variable, "XDG_STATE_HOME=" + top + "/state"},
				"run", "--data-dir", top+"/data", "--api-listen", "127.0.0.1:0", "--company", company)
			node.awaitAPI(startLimit)
			node.awaitHeld(0, 2, startLimit)
			asOperator := func(args ...string) string {
				t.Helper()
				return node.must(nil, append([]string{"--token-file", top + "/data/token"}, args...)...)
			}

			job := regexp.MustCompile(`job-[\w-]+`).FindString(asOperator("send", "clerk", "--text", "order", "--wait"))
			if job == "" {
				t.Fatal("the call waits for no approval")
			}
			if said := asOperator("send", "clerk", "--text", "approve "+node.url+" "+job, "--wait"); !strings.Contains(said, c.want) {
				t.Errorf("the agent says %s, want %s", said, c.want)
			}
			if c.variable != unisolated {
				asOperator("job", "deny", job) // which is refused once the job is approved
			}
		})
	}
}

// noLandlockArg makes the test binary start the command that follows on a kernel that seems to lack Landlock.
const noLandlockArg = "test-without-landlock"

// execWithoutLandlock replaces this process. It returns only if that fails.
func execWithoutLandlock(command []string) error {
	filter := []unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K, K: unix.SYS_LANDLOCK_CREATE_RULESET, Jf: 1},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)},
		{Code: unix.BPF_RET | unix.BPF_K, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}

	runtime.LockOSThread() // the filter is this thread's
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(&program))); errno != 0 {
		return errno
	}

	return unix.Exec(command[0], command, os.Environ())
}

// TestANodeThatCannotIsolateRunsOnlyTheDemo: it refuses a seat with any other program, and names both ways out.
func TestANodeThatCannotIsolateRunsOnlyTheDemo(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	path := withoutBubblewrap(t)
	start := func(flags ...string) *running {
		dev := []string{noLandlockArg, releasedBuild(t), "dev", "--ephemeral", "--listen", "127.0.0.1:0"}
		node := launchProgram(t, self, "", []string{path}, append(dev, flags...)...)
		node.awaitAPI(startLimit)

		return node
	}
	const waysOut = "give the role a `user`, or name its handle in confine.except"

	if said := checkConfig(t, path, self, noLandlockArg, releasedBuild(t)); !strings.Contains(said, "isolated here: no") || !strings.Contains(said, waysOut) {
		t.Errorf("config check says:\n%s", said)
	}

	demo := start()
	demo.must(nil, "send", "lead", "--text", "hello")
	demo.awaitStderr("support", "delivers the poster: HELLO")
	demo.stop()

	const runner = `, runner: {exec: [sh, -c, 'read -r turn; echo "{\"type\":\"done\"}"']}`
	node := start("--confine-except", "trusted", "--company", companyFile(t, "company.yaml", "handle: clerk"+runner, "handle: trusted"+runner))
	node.must(nil, "send", "clerk")
	node.must(nil, "send", "trusted", "--wait")
	node.awaitOutput(t, 0, waysOut, "seat", "ls")
	if n := node.Log.Count("msg=(seat_attached|turn_started) .*seat=clerk"); n > 0 {
		t.Errorf("the node has run the seat clerk:\n%s", node.Log.Text())
	}
}
