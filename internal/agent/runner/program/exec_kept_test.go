package program_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// loop answers each turn with its process id, and runs its arguments before and after that.
const loop = `n=0
while read -r turn; do
	n=$((n+1)) last=$run run=${turn#*'"run":"'}; run=${run%%'"'*}
	eval "$1"
	echo '{"type":"done","run":"'$run'","reply":'$$'}'
	eval "$2"
done`

// keptFamily reports itself, a child and a detached grandchild, all deaf to SIGTERM. It answers once, and stays.
const keptFamily = `trap '' TERM
read -r turn
sleep 1000 &
echo '{"type":"call","id":"1","tool":"report","args":['$$,$!,$(setsid env -i sleep 1000 >&- & echo $!)']}'
read -r result
echo '{"type":"done"}'
exec sleep 1000`

// reusing returns a Started that reuses keepers, as a node's does.
func reusing(t *testing.T) *subprocess.Started {
	t.Helper()
	started, err := subprocess.OpenStarted(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() { done <- started.ReuseKeepers(t.Context()) }()
	t.Cleanup(func() { <-done })
	return started
}

func keptRunner(t *testing.T, script string, args ...string) *program.KeptExec {
	t.Helper()
	e, _ := execOf(t)
	e.Program, e.Mark.Started = append([]string{"sh", "-c", script, "sh"}, args...), reusing(t)
	k := &program.KeptExec{
		Exec: e, KeepAlive: time.Hour, Programs: &program.Programs{},
		Current: func() bool { return true },
	}
	t.Cleanup(func() { k.Programs.Close(context.WithoutCancel(t.Context())) })
	return k
}

// pidOf runs a turn that answers with a process id.
func pidOf(t *testing.T, r runner.Runner, seat string) (pid int) {
	t.Helper()
	req := runnertest.Request()
	req.Seat = seat
	reply, err := r.Run(t.Context(), req, &witness{t: t})
	if err != nil || json.Unmarshal(reply.JSON, &pid) != nil {
		t.Fatalf("got %s, %v", reply.JSON, err)
	}
	return pid
}

func pinned(t *testing.T, pid int) *witness {
	w := &witness{t: t}
	w.pin(pid)
	return w
}

func TestKeptProgramIsReplaced(t *testing.T) {
	for name, change := range map[string]func(k *program.KeptExec, pid int){
		"secret": func(k *program.KeptExec, _ int) {
			k.Env = func(context.Context) (program.Env, error) { return program.Env{Vars: []string{"KEY=new"}}, nil }
		},
		"killed": func(_ *program.KeptExec, pid int) { pinned(t, pid).kill(pid) },
	} {
		k := keptRunner(t, loop)
		pid := pidOf(t, k, "writer")
		if pidOf(t, k, "writer") != pid {
			t.Fatal("the program was not kept")
		}
		w := pinned(t, pid)
		if change(k, pid); pidOf(t, k, "writer") == pid {
			t.Errorf("%s: the old program got the turn", name)
		}
		w.allGone(1, 0)
	}
}

func TestIdleProgramEndsWithItsSecret(t *testing.T) {
	for value, failure := range map[string]error{"rotated": nil, "first": errors.New("revoked")} {
		var changed atomic.Bool
		read := make(chan struct{})
		k := keptRunner(t, loop)
		k.Recheck = time.Millisecond
		k.Env = func(context.Context) (program.Env, error) {
			select {
			case read <- struct{}{}:
			default:
			}
			if changed.Load() {
				return program.Env{Vars: []string{"KEY=" + value}, Hide: strings.Clone}, failure
			}
			return program.Env{Vars: []string{"KEY=first"}, Hide: strings.Clone}, nil
		}
		pid := pidOf(t, k, "writer")
		w := pinned(t, pid)
		<-read
		<-read
		if pidOf(t, k, "writer") != pid {
			t.Fatal("the program was replaced although its secret is the same")
		}
		changed.Store(true)
		w.allGone(1, time.Minute)
	}
}

func TestKeptProgramEndsBetweenTurns(t *testing.T) {
	for after, keepAlive := range map[string]time.Duration{"": time.Millisecond, `[ $n = 1 ] || echo '{"type":"done"}'`: time.Hour} {
		k := keptRunner(t, loop, "", after)
		w := pinned(t, pidOf(t, k, "writer"))
		k.KeepAlive = keepAlive
		pidOf(t, k, "writer")
		w.allGone(1, time.Minute)
		pidOf(t, k, "writer")
	}
}

// TestKeptProgramBreaks: a program's second turn goes wrong. That ends it, and costs an attempt only if the line
// cannot be left over from the first turn.
func TestKeptProgramBreaks(t *testing.T) {
	for second, refunded := range map[string]bool{
		`echo '{"type":"done","run":"'$last'","reply":"late"}'`:         true,
		`echo '{"type":"call","run":"'$last'","id":"1","tool":"send"}'`: true,
		`echo '{"type":"failed","run":7}'`:                              true,
		`echo bye`:                                                      true,
		`echo '{"type":"failed","run":null}'`:                           false,
		`exit 3`:                                                        false,
	} {
		k := keptRunner(t, loop, "[ $n = 1 ] || "+second)
		w := pinned(t, pidOf(t, k, "writer"))
		w.answer = func(context.Context, string, json.RawMessage) (json.RawMessage, error) {
			t.Error("a late call was made")
			return nil, nil
		}
		reply, err := k.Run(t.Context(), runnertest.Request(), w)
		if _, waits := errors.AsType[*runner.WaitError](err); err == nil || waits != refunded || reply.JSON != nil {
			t.Errorf("%s: got %s, %T %v", second, reply.JSON, err, err)
		}
		w.allGone(1, 0)
		pidOf(t, k, "writer")
	}
	_, err := keptRunner(t, loop, "run=wrong").Run(t.Context(), runnertest.Request(), &witness{t: t})
	if wait, ok := errors.AsType[*runner.WaitError](err); !ok || wait.Limit == 0 {
		t.Errorf("a program that is always wrong is retried without a bound: %v", err)
	}
}

func TestKeptProgramMayExit(t *testing.T) {
	for _, after := range []string{"exit", "read -r ahead; exit", "[ $n = 1 ] || exit", "[ $n = 1 ] || { read -r ahead; exit; }"} {
		k := keptRunner(t, loop, "", after)
		for range 20 {
			pidOf(t, k, "writer")
		}
	}
}

func TestKeptProgramThatActsGetsNoTurnTwice(t *testing.T) {
	k := keptRunner(t, loop, "[ $n = 1 ] || exit 0")
	k.Acts = true
	pidOf(t, k, "writer")
	if reply, err := k.Run(t.Context(), runnertest.Request(), &witness{t: t}); !errors.As(err, new(*program.ExitError)) {
		t.Errorf("got %s, %v; want the exit of the program that had read the turn", reply.JSON, err)
	}
}

func TestKeptProgramsAreBounded(t *testing.T) {
	k := keptRunner(t, loop)
	k.Programs.MaxIdle = 2
	a, b := pidOf(t, k, "a"), pinned(t, pidOf(t, k, "b"))
	pidOf(t, k, "a")
	pidOf(t, k, "c")
	b.allGone(1, time.Minute)
	if pidOf(t, k, "a") != a {
		t.Error("a program was ended that had not been idle the longest")
	}
}

func TestKeptTurnHasItsTraceParent(t *testing.T) {
	k := keptRunner(t, `while read -r turn; do echo "{\"type\":\"done\",\"reply\":$turn}"; done`)
	req := runnertest.Request()
	for i := range 2 {
		req.Baggage.TraceParent = fmt.Sprintf("00-%032x-%016x-01", i+1, 1)
		if reply, err := k.Run(t.Context(), req, runnertest.Calls{}); err != nil || !strings.Contains(string(reply.JSON), `"traceparent":"`+req.Baggage.TraceParent) {
			t.Errorf("got %s, %v", reply.JSON, err)
		}
	}
}

// TestH7KeptFamilyEndsWithItsLease: the node does nothing to end it, as if it hung.
func TestH7KeptFamilyEndsWithItsLease(t *testing.T) {
	k, w, left := keptRunner(t, keptFamily), &witness{t: t}, time.Hour
	k.Mark.Started.Lasts = func(string) (time.Duration, bool) { return left, true }
	if _, err := k.Run(t.Context(), runnertest.Request(), w); err != nil {
		t.Fatal(err)
	}
	left = 0
	k.Mark.Started.Renewed()
	w.allGone(3, time.Minute)
}

// TestReusedKeeper: nothing of one program reaches the next, and an idle keeper that is stopped or killed costs no turn.
func TestReusedKeeper(t *testing.T) {
	e := keptRunner(t, `[ -z "$KEY" ] && [ ! -e marker ] && echo '{"type":"done","reply":'$PPID'}'`).Exec
	keeper := 0
	for last, tries := -1, 0; keeper != last; tries++ { // the pool opens on another goroutine
		if last, keeper = keeper, pidOf(t, e, "a"); tries == 100 {
			t.Fatal("no keeper is reused")
		}
	}
	other, _ := execOf(t, "family", "scrubbed", "done")
	other.Mark, other.Dir = e.Mark, t.TempDir()
	other.Env = func(context.Context) (program.Env, error) { return program.Env{Vars: []string{"KEY=secret"}}, nil }
	os.WriteFile(filepath.Join(other.Dir, "marker"), nil, 0o600)
	w := &witness{t: t}
	if _, err := other.Run(t.Context(), runnertest.Request(), w); err != nil || w.pids[3] != keeper {
		t.Fatalf("got %v below %v, want keeper %d", err, w.pids, keeper)
	}
	delete(w.fds, keeper)
	w.allGone(3, 0)
	unix.Kill(keeper, unix.SIGSTOP)
	if pidOf(t, e, "b") != keeper {
		t.Error("the keeper was not reused")
	}
	pinned(t, keeper).kill(keeper)
	pidOf(t, e, "b")
}

// TestProgramsLevelOff: memory and descriptors of the node and its keeper stop growing over 100,000 turns
// (`make ci-full ONLY=cases`; else 2,000, or 500 with -short). The program exits after every tenth.
func TestProgramsLevelOff(t *testing.T) {
	turns := 2_000
	if testing.Short() {
		turns = 500
	}
	if os.Getenv("TENURE_CASES") == "full" {
		turns = 100_000
	}
	k := keptRunner(t, strings.ReplaceAll(loop, "$$", "$PPID"), "", "[ $n != 10 ] || exit")
	use := func(turns int) (fds int, heap uint64) {
		keeper := 0
		for range turns {
			keeper = pidOf(t, k, "writer")
		}
		for _, pid := range []int{os.Getpid(), keeper} {
			open, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", pid))
			if err != nil {
				t.Fatal(err)
			}
			fds += len(open)
		}
		var m runtime.MemStats
		runtime.GC()
		runtime.ReadMemStats(&m)
		return fds, m.HeapAlloc
	}
	fds, heap := use(205)
	fdsAfter, heapAfter := use(turns)
	t.Logf("descriptors %d, then %d; heap %d, then %d", fds, fdsAfter, heap, heapAfter)
	if fdsAfter > fds+4 || heapAfter > heap+1<<20 {
		t.Error("they grow")
	}
}
