package program_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// leaveBehind runs a turn whose program answers and leaves a child and a grandchild
// that the node may not end. The witness has the program, both, and the keeper.
func leaveBehind(t *testing.T, started *subprocess.Started, seat string) *witness {
	t.Helper()
	t.Setenv(runnertest.Protected, "1")
	e, _ := execOf(t, "family", "scrubbed", "done")
	e.Mark.Started = started
	w := &witness{t: t}
	req := runnertest.Request()
	req.Seat = seat
	reply, err := e.Run(t.Context(), req, w)
	if string(reply.JSON) != `"all born"` || !errors.Is(err, subprocess.ErrAlive) {
		t.Fatalf("got %s, %v; want an answer and ErrChildrenAlive", reply.JSON, err)
	}
	for _, pid := range w.pids[1:3] {
		if !strings.Contains(err.Error(), fmt.Sprint(pid)) {
			t.Errorf("process %d is not named: %v", pid, err)
		}
	}
	return w
}

// kill ends a process as root does.
func (w *witness) kill(pid int) {
	w.t.Helper()
	if err := unix.PidfdSendSignal(w.fds[pid], unix.SIGKILL, nil, 0); err != nil || !hasEnded(w.t, w.fds[pid], 10*time.Second) {
		w.t.Fatalf("process %d does not end: %v", pid, err)
	}
}

// What a run left and the node may not end is remembered until the last of it is gone,
// also what its keeper alone can tell apart: it has no mark and no session of the run.
func TestH6UnkillableIsRemembered(t *testing.T) {
	started := &subprocess.Started{}
	w := leaveBehind(t, started, "writer")
	for _, pid := range w.pids[1:3] {
		if err := started.EndChildren(t.Context(), "writer"); !errors.Is(err, subprocess.ErrAlive) {
			t.Fatalf("got %v while process %d runs", err, pid)
		}
		w.kill(pid)
	}
	hasEnded(t, w.fds[w.pids[3]], 10*time.Second) // the keeper saw it
	if err := started.EndChildren(t.Context(), "writer"); err != nil {
		t.Errorf("got %v, and nothing is left", err)
	}
	w.allGone(4, 0)
}

// A teardown that is tried again ends what is left of its own seat's runs and of no
// other seat's (H6).
func TestH6EndChildrenEndsOneSeat(t *testing.T) {
	started := &subprocess.Started{}
	w, others := leaveBehind(t, started, "writer"), leaveBehind(t, started, "writer2")
	t.Setenv(runnertest.Protected, "") // the node may end them now
	if err := started.EndChildren(t.Context(), "writer"); err != nil {
		t.Fatal(err)
	}
	w.allGone(4, 0)
	for _, pid := range others.pids[1:3] {
		if hasEnded(t, others.fds[pid], 0) {
			t.Errorf("process %d is another seat's and is gone", pid)
		}
	}
}

// A node that comes after one that was killed, keepers and all, knows what that one
// started, and keeps the seats to which it belongs from being attached (H6).
func TestCase32SuccessorRemembersTheUnkillable(t *testing.T) {
	dir := t.TempDir()
	open := func() *subprocess.Started {
		t.Helper()
		started, err := subprocess.OpenStarted(dir)
		if err != nil {
			t.Fatal(err)
		}
		return started
	}
	w := leaveBehind(t, open(), "writer")
	w.kill(w.pids[3]) // nobody is left who could tell that they belong together
	successor := open()
	if _, err := subprocess.SweepLeftovers(t.Context(), successor, "another"); !errors.Is(err, subprocess.ErrAlive) {
		t.Errorf("the sweep says %v", err)
	}
	if err := successor.EndChildren(t.Context(), "writer"); !errors.Is(err, subprocess.ErrAlive) {
		t.Errorf("the seat's programs still run, and it is told %v", err)
	}
	if err := successor.EndChildren(t.Context(), "ops"); err != nil {
		t.Errorf("another seat has to wait: %v", err)
	}
	w.kill(w.pids[1])
	w.kill(w.pids[2])
	if err := successor.EndChildren(t.Context(), "writer"); err != nil {
		t.Errorf("got %v, and nothing is left", err)
	}
	if ended, err := subprocess.SweepLeftovers(t.Context(), open(), "another"); err != nil || ended != 0 {
		t.Errorf("the next one ended %d, %v", ended, err)
	}
}
