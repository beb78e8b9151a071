package program_test

import (
	"bufio"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// startNode starts a node with three programs at work, one of them deaf to
// SIGTERM, all with children and grandchildren in sessions of their own.
func startNode(t *testing.T, dataDirID string) (node *exec.Cmd, stdin io.WriteCloser, w *witness, keepers []int) {
	t.Helper()
	node = exec.Command(os.Args[0], "behave", "node", dataDirID)
	node.Stderr = os.Stderr
	stdin, err := node.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := node.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := node.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		node.Process.Kill()
		node.Wait()
	})
	w = &witness{t: t}
	lines := bufio.NewScanner(stdout)
	for range 3 {
		if !lines.Scan() {
			t.Fatal("the node did not start its programs")
		}
		var pids []int
		if err := json.Unmarshal(lines.Bytes(), &pids); err != nil {
			t.Fatal(err)
		}
		w.pin(pids...)
		w.pids = pids
		keepers = append(keepers, pids[3])
	}
	return node, stdin, w, keepers
}

// A node that is killed, or that exits as wedged, takes all of its programs and
// all they started with it, within a bounded time and without help. If it is only
// stopped, they end with their lease.
func TestCase32ChildrenDieWithTheNode(t *testing.T) {
	for name, end := range map[string]func(node *exec.Cmd, stdin io.WriteCloser) error{
		"killed": func(node *exec.Cmd, _ io.WriteCloser) error { return node.Process.Kill() },
		"exit 75": func(_ *exec.Cmd, stdin io.WriteCloser) error {
			_, err := io.WriteString(stdin, "wedged")
			return err
		},
		"stopped": func(_ *exec.Cmd, stdin io.WriteCloser) error {
			_, err := io.WriteString(stdin, "stopped")
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			node, stdin, w, _ := startNode(t, ownDir("case32-"+name[:4]))
			if err := end(node, stdin); err != nil {
				t.Fatal(err)
			}
			stdin.Close()
			w.allGone(12, time.Minute)
		})
	}
}

// A successor on the same data directory does not go on before the leftovers are
// gone: it waits for keepers that are at work and sees to it where one is stuck.
func TestCase32SuccessorSweepsLeftovers(t *testing.T) {
	t.Run("keepers at work", func(t *testing.T) {
		node, _, w, _ := startNode(t, ownDir("case32-sweep"))
		if err := node.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := sweepAfter(t, node, ownDir("case32-sweep")); err != nil {
			t.Fatal(err)
		}
		w.allGone(12, 0)
	})
	t.Run("keeper stuck", func(t *testing.T) {
		node, _, w, keepers := startNode(t, ownDir("case32-stuck"))
		if err := unix.Kill(keepers[1], unix.SIGSTOP); err != nil {
			t.Fatal(err)
		}
		if err := node.Process.Kill(); err != nil {
			t.Fatal(err)
		}
		if err := sweepAfter(t, node, ownDir("case32-stuck")); err != nil {
			t.Fatal(err)
		}
		w.allGone(12, 0)
	})
}

// Killed together with its node, a keeper still takes its program along: the
// parent-death signal comes from the kernel. The sweep ends what had detached.
func TestCase32ProgramDiesWithItsKeeper(t *testing.T) {
	node, _, w, keepers := startNode(t, ownDir("case32-both"))
	programs := &witness{t: t, fds: map[int]int{w.pids[0]: w.fds[w.pids[0]]}}
	for _, k := range keepers {
		if err := unix.Kill(k, unix.SIGSTOP); err != nil { // none acts before it is killed
			t.Fatal(err)
		}
	}
	if err := node.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	for _, k := range keepers {
		if err := unix.Kill(k, unix.SIGKILL); err != nil {
			t.Fatal(err)
		}
	}
	programs.allGone(1, time.Minute)
	if err := sweepAfter(t, node, ownDir("case32-both")); err != nil {
		t.Fatal(err)
	}
}

func sweepAfter(t *testing.T, node *exec.Cmd, dataDirID string) error {
	node.Wait() // the successor has the lock of the data directory: the node is dead
	_, err := subprocess.SweepLeftovers(t.Context(), &subprocess.Started{}, dataDirID)
	return err
}

// A sweep ends what carries the data directory's mark, and what that started;
// it leaves everybody else alone, near misses too.
func TestSweepEndsOnlyItsOwn(t *testing.T) {
	w, dir := &witness{t: t}, ownDir("dir")
	mine := startMarked(t, w, "TENURE_CHILD="+dir+"/node-0:00000001/writer/3/1/")
	if err := unix.Setpriority(unix.PRIO_PROCESS, mine, 1); err != nil {
		t.Fatalf("the marked process is not there: %v", err)
	}
	others := &witness{t: t}
	startMarked(t, others, "TENURE_CHILD="+dir+"0/node-0:00000001/writer/3/1/")
	startMarked(t, others, "TENURE_CHILD=other/node-0:00000001/"+dir+"/3/1/")
	startMarked(t, others, "OTHER_TENURE_CHILD="+dir+"/node-0:00000001/writer/3/1/")
	startMarked(t, others, "ACME=1")

	ended, err := subprocess.SweepLeftovers(t.Context(), &subprocess.Started{}, dir)
	if err != nil || ended != 2 {
		t.Errorf("ended %d, %v; want the process and its child", ended, err)
	}
	w.allGone(2, 0)
	for pid, fd := range others.fds {
		if hasEnded(t, fd, 0) {
			t.Errorf("process %d was none of the sweep's and is gone", pid)
		}
	}
	if ended, err := subprocess.SweepLeftovers(t.Context(), &subprocess.Started{}, dir); err != nil || ended != 0 {
		t.Errorf("a second sweep ended %d, %v", ended, err)
	}
	if _, err := subprocess.SweepLeftovers(t.Context(), &subprocess.Started{}, ""); err == nil {
		t.Error("a sweep without a data directory was not refused")
	}
}

// startMarked starts a process with that environment alone, which starts another
// one with none, and pins both.
func startMarked(t *testing.T, w *witness, env string) int {
	t.Helper()
	cmd := exec.Command(os.Args[0], "behave", "marked-parent")
	cmd.Env = []string{env}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	w.pin(cmd.Process.Pid)
	t.Cleanup(func() {
		cmd.Process.Kill()
		cmd.Wait()
	})
	line, err := bufio.NewReader(stdout).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	child, err := strconv.Atoi(strings.TrimSpace(line))
	if err != nil {
		t.Fatal(err)
	}
	w.pin(child)
	return cmd.Process.Pid
}

// TestEndOfAStoppedKeeper: given a keeper that is stopped, and whose node has renewed its lease until the pipe to
// the keeper was full, when the node ends the program, then it is gone, and the node has waited for no pipe.
func TestEndOfAStoppedKeeper(t *testing.T) {
	t.Parallel()
	started := &subprocess.Started{Lasts: func(string) (time.Duration, bool) { return time.Hour, true }}
	program, err := subprocess.Program{
		Command: []string{"sh", "-c", "echo $PPID; exec sleep 1000"}, Of: "writer", Epoch: 1,
		Mark: subprocess.Mark{DataDir: ownDir("stopped"), Incarnation: "node-0:00000001", Started: started},
	}.Start()
	if err != nil {
		t.Fatal(err)
	}
	keeper, err := strconv.Atoi(string(<-program.Lines))
	if err != nil {
		t.Fatal(err)
	}
	if err := unix.Kill(keeper, unix.SIGSTOP); err != nil {
		t.Fatal(err)
	}
	for range 10_000 {
		started.Renewed()
	}
	ended := make(chan error, 1)
	go func() { ended <- program.End(t.Context(), subprocess.Farewell{}) }()
	select {
	case err := <-ended:
		if err != nil {
			t.Errorf("the program was not ended: %v", err)
		}
	case <-time.After(time.Minute):
		t.Error("the end waits for the keeper")
		_ = unix.Kill(keeper, unix.SIGCONT)
		<-ended
	}
}

// TestLeaseEndsInASuspend: no test can suspend the machine, so this one asks the kernel by which clock it wakes the
// keeper when the lease is over. Go's own timers stop in a suspend.
func TestLeaseEndsInASuspend(t *testing.T) {
	t.Parallel()
	program, err := subprocess.Program{
		Command: []string{"sh", "-c", "cat /proc/$PPID/fdinfo/*; echo end; exec sleep 1000"}, Of: "writer", Epoch: 1,
		Mark: subprocess.Mark{DataDir: ownDir("suspend"), Incarnation: "node-0:00000001", Started: &subprocess.Started{}},
	}.Start()
	if err != nil {
		t.Fatal(err)
	}
	var timers []string
	for line := range program.Lines {
		if string(line) == "end" {
			break
		}
		if clock, ok := strings.CutPrefix(string(line), "clockid:"); ok {
			timers = append(timers, strings.TrimSpace(clock))
		}
	}
	if want := []string{strconv.Itoa(unix.CLOCK_BOOTTIME)}; !slices.Equal(timers, want) {
		t.Errorf("the keeper has timers of the clocks %v, want %v", timers, want)
	}
	if err := program.End(t.Context(), subprocess.Farewell{}); err != nil {
		t.Error(err)
	}
}
