package program_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/runner/program"
	"github.com/seat-tenure/tenure/internal/agent/runner/runnertest"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// reportsPid and reportsFolders come before the answer of loop.
const (
	reportsPid     = `echo '{"type":"call","id":"1","tool":"begin","args":'$$'}'; read -r result`
	reportsFolders = `echo '{"type":"call","id":"1","tool":"begin","args":["'$PWD'","'$TMPDIR'"]}'; read -r result`
)

func everySeat(string) bool { return true }

// TestEachRunningTurnHasItsFolders: the lowest free slot is used, and a script in the node's directory is still found.
func TestEachRunningTurnHasItsFolders(t *testing.T) {
	t.Chdir(t.TempDir())
	os.WriteFile("agent.sh", []byte(`read -r turn; : > "$TMPDIR/mine"; `+reportsFolders+`; [ -e "$TMPDIR/mine" ] && echo '{"type":"done"}'`), 0o600)
	k := keptRunner(t, "")
	e, root := k.Exec, t.TempDir()
	e.Program, e.Folder, e.Slots, e.Concurrency = []string{"sh", "agent.sh"}, subprocess.Folder{Path: root}, k.Programs, 3
	temporary := map[string]bool{}
	start := func(suffix string) *heldTurn {
		t.Helper()
		var got []string
		h := holdTurn(t, e, "writer", "mail")
		if h.args(&got); got[0] != filepath.Join(root, "work"+suffix) || temporary[got[1]] {
			t.Errorf("got the folders %v, want work%s and a new one", got, suffix)
		}
		temporary[got[1]] = true
		return h
	}
	first, second, third := start(""), start("-2"), start("-3")
	second.succeeds()
	start("-2").succeeds()
	first.succeeds()
	start("").succeeds()
	third.succeeds()
}

// TestH6LeftoverStopsTurnsBesideRunningOnes: the seat is never idle, so only the runner can notice.
func TestH6LeftoverStopsTurnsBesideRunningOnes(t *testing.T) {
	t.Setenv(runnertest.Protected, "1")
	k, w := keptRunner(t, loop, reportsPid, "exit"), &witness{t: t}
	e := k.Exec
	e.Slots, e.Concurrency = k.Programs, 3
	sibling := holdTurn(t, e, "writer", "sibling")
	sibling.pid()
	stubborn := e
	stubborn.Program = []string{"sh", "-c", keptFamily}
	if _, err := stubborn.Run(t.Context(), runnertest.Request(), w); !errors.Is(err, subprocess.ErrAlive) {
		t.Fatalf("got %v", err)
	}
	if err := holdTurn(t, e, "writer", "next").end(); !errors.Is(err, subprocess.ErrAlive) || !isRefunded(err) {
		t.Errorf("a turn ran beside what was left: %v", err)
	}
	for _, pid := range w.pids {
		w.kill(pid)
	}
	sibling.succeeds()
}

// together runs turns at once, and returns their process ids in order.
func together(t *testing.T, r runner.Runner, seat string, mails ...string) (pids []int) {
	t.Helper()
	var turns []*heldTurn
	for _, mail := range mails {
		turns = append(turns, holdTurn(t, r, seat, mail))
		pids = append(pids, turns[len(turns)-1].pid())
	}
	for _, h := range turns {
		h.succeeds()
	}
	return pids
}

func TestKeptProgramsArePooledByScope(t *testing.T) {
	k := keptRunner(t, loop, reportsPid)
	k.Concurrency, k.Programs.MaxIdle = 3, 1
	k.Programs.Limit(2, everySeat, func(string) {})
	pids := together(t, scopedByMail{k}, "writer", "ada", "bob", "eve")
	if again := together(t, scopedByMail{k}, "writer", "ada", "bob", "eve"); !slices.Equal(pids, again) || len(slices.Compact(slices.Clone(pids))) != 3 {
		t.Fatalf("processes %v, then %v", pids, again)
	}
	oldest := pinned(t, pids[0])
	if got := together(t, scopedByMail{k}, "writer", "kim", "bob", "eve"); slices.Contains(pids, got[0]) || !slices.Equal(got[1:], pids[1:]) {
		t.Errorf("processes %v, then %v for a new scope and two known ones", pids, got)
	}
	oldest.allGone(1, 0)
}

func TestFailedTurnEndsOnlyItsProgram(t *testing.T) {
	k := keptRunner(t, loop, reportsPid)
	k.Concurrency = 2
	goesOn, stopped := holdTurn(t, k, "writer", "a"), holdTurn(t, k, "writer", "b")
	w, pid := pinned(t, stopped.pid()), goesOn.pid()
	stopped.stop(runner.ErrStoppedByPerson)
	<-stopped.over
	w.allGone(1, 0)
	holdTurn(t, k, "writer", "c").succeeds()
	if goesOn.succeeds(); string(goesOn.reply.JSON) != fmt.Sprint(pid) {
		t.Errorf("process %d began the turn, and %s ended it", pid, goesOn.reply.JSON)
	}
}

// TestIdleProgramsMakeRoom: they hold their places, until another seat wants one.
func TestIdleProgramsMakeRoom(t *testing.T) {
	k, woken := keptRunner(t, loop, reportsPid), make(chan string, 100)
	k.Concurrency = 3
	limit := k.Programs.Limit(2, everySeat, func(handle string) { woken <- handle })
	oldest := pinned(t, together(t, k, "a", "1", "2", "3")[0])
	limit("b", 0)
	if _, ok := limit("b", 1); ok {
		t.Fatal("idle programs were not counted")
	}
	oldest.allGone(1, time.Minute)
	for ok := false; !ok; _, ok = limit("b", 1) {
		select {
		case <-woken:
		case <-time.After(250 * time.Millisecond): // as the loop does
		}
	}
	if n := k.Mark.Started.Count("a"); n == nil || *n == 0 {
		t.Error("the seat lost its first program")
	}
}

// TestNewScopeTakesNoPlaceThatIsNotThere: the seat's idle program is replaced instead.
func TestNewScopeTakesNoPlaceThatIsNotThere(t *testing.T) {
	k := keptRunner(t, loop, reportsPid)
	k.Concurrency = 3
	k.Programs.Limit(0, everySeat, func(string) {})
	first := pinned(t, together(t, scopedByMail{k}, "writer", "ada")[0])
	together(t, scopedByMail{k}, "writer", "bob")
	first.allGone(1, 0)
}

func TestWaitingSeatIsWoken(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var woken []string
		limit := new(program.Programs).Limit(1, func(handle string) bool { return handle != "model" }, func(handle string) { woken = append(woken, handle) })
		grants := func(seat string, want bool) func() {
			t.Helper()
			release, ok := limit(seat, 0)
			if ok != want {
				t.Fatalf("seat %s: granted is %v", seat, ok)
			}
			return release
		}
		first := grants("a", true)
		grants("a", true)
		grants("b", true)
		grants("b", false)
		grants("model", true)
		grants("model", true)
		if first(); !slices.Equal(woken, []string{"b"}) {
			t.Errorf("woken: %v", woken)
		}
		grants("a", false) // b has waited longer
		time.Sleep(time.Minute)
		grants("a", true) // b has lost interest
	})
}

// TestPlacesAreSharedFairly: seats that always have mail start and end turns in any order. The bound always holds, and
// they come to differ by one turn at most, although one began with all places.
func TestPlacesAreSharedFairly(t *testing.T) {
	for seed := range uint64(50) {
		synctest.Test(t, func(t *testing.T) {
			random := rand.New(rand.NewPCG(seed, 1))
			extra, seats := random.IntN(20), make([][]func(), 1+random.IntN(5))
			limit := new(program.Programs).Limit(extra, everySeat, func(string) {})
			fill := func(i int) {
				for release, ok := limit(fmt.Sprint(i), 0); ok; release, ok = limit(fmt.Sprint(i), 0) {
					if seats[i] = append(seats[i], release); len(seats[i]) > extra+1 {
						t.Fatalf("seed %d: seat %d runs %d turns", seed, i, len(seats[i]))
					}
				}
			}
			var turns []int
			for range 200 {
				turns = turns[:0]
				for range len(seats) + 1 {
					for _, i := range random.Perm(len(seats)) {
						fill(i)
					}
				}
				sum := 0
				for _, running := range seats {
					turns, sum = append(turns, len(running)), sum+len(running)
				}
				if sum != extra+len(seats) || slices.Min(turns) == 0 {
					t.Fatalf("seed %d: turns %v with %d places", seed, turns, extra)
				}
				i := random.IntN(len(seats))
				seats[i][0]()
				seats[i] = seats[i][1:]
				fill(i)
			}
			if slices.Max(turns)-slices.Min(turns) > 1 {
				t.Errorf("seed %d: turns %v", seed, turns)
			}
		})
	}
}
