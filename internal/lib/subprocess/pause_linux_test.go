package subprocess_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/platform"
	"github.com/seat-tenure/tenure/internal/lib/poll"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// family is a shell with jobs in groups of their own, and a grandchild that has left for another session. All survive
// SIGHUP and SIGTERM, and note in a file when they are continued.
const family = `
export member='trap "" HUP TERM INT; trap "echo >>continued" CONT; read -r pid _ </proc/self/stat; echo $pid; while :; do read -r -t 0.01 <>idle; done'
mkfifo idle
set -m; for job in 1 2 3 4 5 6; do bash -c "$member" & done; set +m
setsid $1 bash -c "$member" &
trap "" TERM; trap 'echo >>continued' CONT; echo $$
while :; do read -r -t 0.01 <>idle; done`

const familySize = 8

// pulsed is a node whose owner "quick" has a pulse.
type pulsed struct {
	subprocess.Started
	lease, pulse time.Duration // what is left
	released     bool
}

func newPulsed() *pulsed {
	n := &pulsed{lease: time.Hour, pulse: time.Hour}
	n.Lasts = func(string) (time.Duration, bool) { return n.lease, true }
	n.Fresh = func(owner string) (time.Duration, bool) { return n.pulse, owner == "quick" && !n.released }

	return n
}

func (n *pulsed) renew(left time.Duration) {
	n.pulse = left
	n.Pulsed()
}

// kept is a running program.
type kept struct {
	*subprocess.Child
	t    *testing.T
	dir  string
	pids []int
}

func (n *pulsed) start(t *testing.T, p subprocess.Program) *kept {
	t.Helper()
	p.Mark = subprocess.Mark{DataDir: "pause", Incarnation: "test", Started: &n.Started}
	c, err := p.Start()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		c.Orphan()
		_ = c.End(context.WithoutCancel(t.Context()), subprocess.Farewell{})
	})
	if err := c.AwaitStart(t.Context()); err != nil {
		t.Fatal(err)
	}

	return &kept{Child: c, t: t, dir: p.Dir}
}

func (n *pulsed) startSleep(t *testing.T) *kept {
	t.Helper()
	k := n.start(t, subprocess.Program{Command: []string{"sleep", "600"}, Of: "quick"})
	if k.pids = below(k.Keeper().Pid); len(k.pids) != 1 {
		t.Fatalf("the keeper has the processes %v, want one", k.pids)
	}

	return k
}

func (n *pulsed) startFamily(t *testing.T, owner string) *kept {
	t.Helper()
	detach := "--fork"
	if platform.Portable { // it finds another session only through the parent
		detach = "--wait"
	}
	k := n.start(t, subprocess.Program{Command: []string{"bash", "-c", family, "family", detach}, Dir: t.TempDir(), Of: owner})
	for range familySize {
		pid, err := strconv.Atoi(string(<-k.Lines))
		if err != nil {
			t.Fatal(err)
		}
		k.pids = append(k.pids, pid)
		if p, err := os.FindProcess(pid); err == nil {
			t.Cleanup(func() { _ = p.Kill() }) // the portable keeper loses another session of a program that runs
		}
	}

	return k
}

// below lists the descendants of a process.
func below(pid int) (pids []int) {
	files, _ := filepath.Glob("/proc/" + strconv.Itoa(pid) + "/task/*/children")
	for _, file := range files {
		text, _ := os.ReadFile(file)
		for word := range strings.FieldsSeq(string(text)) {
			child, _ := strconv.Atoi(word)
			pids = slices.Concat(pids, []int{child}, below(child))
		}
	}

	return pids
}

// inState reports whether each process is in one of the states, which are letters of proc_pid_stat(5).
func inState(states string, pids ...int) bool {
	return !slices.ContainsFunc(pids, func(pid int) bool {
		state := "X"
		if stat, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat"); err == nil {
			_, rest, _ := strings.CutLast(string(stat), ") ")
			state = rest[:1]
		}

		return !strings.Contains(states, state)
	})
}

const stopped, running, dead = "T", "RSD", "ZX"

func (k *kept) await(states string) {
	k.t.Helper()
	poll.Until(k.t, 5*time.Second, time.Millisecond, "all are in a state of "+states, func() bool { return inState(states, k.pids...) })
}

// stays fails unless all stay in these states for as long as a keeper may need for an order.
func (k *kept) stays(states string) {
	k.t.Helper()
	for end := time.Now().Add(200 * time.Millisecond); time.Now().Before(end); <-time.After(time.Millisecond) {
		if !inState(states, k.pids...) {
			k.t.Fatalf("a process has left the states %s", states)
		}
	}
}

func (k *kept) neverContinued() {
	k.t.Helper()
	if _, err := os.Stat(k.dir + "/continued"); err == nil {
		k.t.Error("a process was continued")
	}
}

// freezeKeeper stops the keeper while do runs.
func (k *kept) freezeKeeper(do func()) {
	_ = k.Keeper().Signal(syscall.SIGSTOP)
	defer func() { _ = k.Keeper().Signal(syscall.SIGCONT) }()
	poll.Until(k.t, 5*time.Second, time.Millisecond, "the keeper stops", func() bool { return inState(stopped, k.Keeper().Pid) })
	do()
}

func TestPausesAtEachDeadlineAndGoesOnAfterARenewal(t *testing.T) {
	n := newPulsed()
	k := n.startFamily(t, "quick")
	for range 2 {
		const left = 200 * time.Millisecond
		begin := time.Now()
		n.renew(left)
		k.await(stopped)
		if took := time.Since(begin); took < left {
			t.Errorf("paused after %v, want at least %v", took, left)
		}
		n.renew(time.Hour)
		k.await(running)
	}
}

func TestOnlyAFutureDeadlineEndsAPause(t *testing.T) {
	n := newPulsed()
	k := n.startFamily(t, "quick")
	n.renew(0)
	k.await(stopped)

	n.renew(-time.Millisecond)
	n.renew(-100 * 365 * 24 * time.Hour) // before the machine's start
	n.Renewed()
	n.released = true
	n.renew(time.Hour)
	k.stays(stopped)
	k.neverContinued()
}

func TestPausesAgainWhatAnotherHasContinued(t *testing.T) {
	n := newPulsed()
	k := n.startFamily(t, "quick")
	n.renew(0)
	k.await(stopped)
	k.stays(stopped)
	if err := syscall.Kill(k.pids[0], syscall.SIGCONT); err != nil {
		t.Fatal(err)
	}
	k.await(stopped)
}

func TestPausedProgramIsKilledWithoutRunningAgain(t *testing.T) {
	for name, end := range map[string]func(*pulsed, *kept){
		"terminate":    func(_ *pulsed, k *kept) { _ = k.End(t.Context(), subprocess.Farewell{}) },
		"stop":         func(_ *pulsed, k *kept) { _ = k.End(t.Context(), subprocess.Farewell{Soon: true}) },
		"interrupt":    func(_ *pulsed, k *kept) { k.Interrupt() },
		"node's death": func(_ *pulsed, k *kept) { k.Orphan() },
		"lease's end": func(n *pulsed, _ *kept) {
			n.lease = 50 * time.Millisecond
			n.Renewed()
		},
		"renewal after the lease's end": func(n *pulsed, k *kept) {
			k.freezeKeeper(func() {
				n.lease = 0
				n.Renewed()
				n.renew(time.Hour)
			})
		},
	} {
		t.Run(name, func(t *testing.T) {
			n := newPulsed()
			k := n.startFamily(t, "quick")
			n.renew(0)
			k.await(stopped)

			begin := time.Now()
			end(n, k)
			k.await(dead)
			if took := time.Since(begin); took >= time.Second {
				t.Errorf("killed after %v, want no grace", took)
			}
			k.neverContinued()
		})
	}
}

func TestDeadlineEndsTheGrace(t *testing.T) {
	n := newPulsed()
	k := n.startFamily(t, "quick")
	begin := time.Now()
	n.renew(300 * time.Millisecond)
	err := k.End(t.Context(), subprocess.Farewell{})
	if took := time.Since(begin); err != nil || took >= 2*time.Second {
		t.Errorf("got %v after %v, want an end before that of the grace", err, took)
	}
}

func TestPatientOwnerIsNotPaused(t *testing.T) {
	n := newPulsed()
	patient := n.startFamily(t, "patient")
	quick := n.startFamily(t, "quick")
	n.renew(0)
	n.Claimed("patient")
	quick.await(stopped)
	patient.stays(running)
}

func TestClaimedTellsTheDeadline(t *testing.T) {
	n := newPulsed()
	n.released = true
	k := n.startFamily(t, "quick")
	n.released = false
	n.pulse = 0
	n.Claimed("quick")
	k.await(stopped)
}

// TestReusedKeeperForgetsThePause also shows that a new program gets its deadline without a renewal.
func TestReusedKeeperForgetsThePause(t *testing.T) {
	n := newPulsed()
	n.OpenPool()
	t.Cleanup(func() { n.KillIdleKeepers() })
	n.pulse = 0
	first := n.startSleep(t)
	first.await(stopped)
	if err := first.End(t.Context(), subprocess.Farewell{}); err != nil {
		t.Fatal(err)
	}

	second := n.startFamily(t, "patient")
	if second.Keeper() != first.Keeper() {
		t.Fatal("the keeper was not reused")
	}
	second.stays(running)
}

func TestKeeperThatWasStoppedFollowsItsNewestOrder(t *testing.T) {
	n := newPulsed()
	k := n.startFamily(t, "quick")
	k.freezeKeeper(func() {
		for range 10_000 { // more than the pipe holds
			n.renew(0)
		}
	})
	k.await(stopped)
	k.stays(stopped)
	k.neverContinued()

	k.freezeKeeper(func() {
		n.renew(0)
		n.renew(time.Hour)
	})
	k.await(running)
	k.stays(running)
}

func TestFrozenNodeDoesNotExtendADeadline(t *testing.T) {
	const left = time.Second
	for want, tell := range map[string]func(*pulsed){stopped: (*pulsed).Pulsed, dead: (*pulsed).Renewed} {
		var freezes atomic.Bool
		n := newPulsed()
		n.Fresh = func(string) (time.Duration, bool) {
			if !freezes.Load() {
				return time.Hour, true
			}
			<-time.After(left)

			return left, true
		}
		n.Lasts = n.Fresh
		k := n.startSleep(t)
		freezes.Store(true)
		tell(n)
		begin := time.Now()
		k.await(want)
		if took := time.Since(begin); took > left*3/4 {
			t.Errorf("in state %s after %v, want at once", want, took)
		}
	}
}

func TestPausesConfinedPrograms(t *testing.T) {
	if err := subprocess.CanUseBubblewrap(); err != nil || platform.Portable {
		t.Skip("no bubblewrap:", err)
	}
	n := newPulsed()
	script := `setsid --fork sh -c 'echo up; exec sleep 600'; exec sleep 600`
	k := n.start(t, subprocess.Program{Command: []string{"sh", "-c", script}, Dir: "/", Of: "quick", Confined: &subprocess.Confinement{}})
	if line := <-k.Lines; string(line) != "up" {
		t.Fatalf("got %q, want up", line)
	}

	n.renew(0)
	poll.Until(t, 5*time.Second, time.Millisecond, "bwrap's two processes and both programs stop", func() bool {
		k.pids = slices.DeleteFunc(below(k.Keeper().Pid), func(pid int) bool { return inState(dead, pid) })
		return len(k.pids) >= 4 && inState(stopped, k.pids...)
	})

	n.renew(time.Hour)
	k.await(running + dead) // setsid may end only now
	n.renew(0)
	k.await(stopped + dead)
	k.Interrupt()
	k.await(dead)
}
