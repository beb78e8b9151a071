package chaos_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"
)

// How many faults of one kind may fail in a run in which none of that kind succeeded. Nodes may
// refuse what an operator wants, such as a move to a node that is down or full.
const (
	mostFail   = 4
	mostRefuse = 19
)

// judgeRun checks that the run did faults, and that there was something to judge. Otherwise all
// other rules would hold whatever the product does.
func judgeRun(seen map[string]int, done *tally) (violations []string) {
	for _, what := range slices.Sorted(maps.Keys(seen)) {
		if seen[what] == 0 {
			violations = append(violations, fmt.Sprintf("no %s in the whole run: it proves nothing", what))
		}
	}
	if len(done.done) == 0 {
		violations = append(violations, "no fault was done in the whole run: it proves nothing")
	}
	for _, k := range slices.Sorted(maps.Keys(done.not)) {
		most := mostFail
		if (fault{kind: k}).wish() {
			most = mostRefuse
		}
		if n := done.not[k]; n > most && done.done[k] == 0 {
			violations = append(violations, fmt.Sprintf("none of %d faults of the kind %q was done; the transcript says why", n, k))
		}
	}
	return violations
}

// TestJudgeRun: a run in which nothing was done or seen is found, and so is a kind of fault that
// always fails.
func TestJudgeRun(t *testing.T) {
	all := map[string]int{"mail": 1, "calls": 1}
	some := map[kind]int{killNode: 1}
	for name, c := range map[string]struct {
		seen map[string]int
		done tally
		want int
	}{
		"in order":         {all, tally{done: some}, 0},
		"no calls":         {map[string]int{"mail": 1, "calls": 0}, tally{done: some}, 1},
		"no faults":        {all, tally{}, 1},
		"a kind never":     {all, tally{done: some, not: map[kind]int{diskFull: 5}}, 1},
		"a kind, seldom":   {all, tally{done: some, not: map[kind]int{diskFull: 4}}, 0},
		"refused":          {all, tally{done: some, not: map[kind]int{moveSeat: 19}}, 0},
		"always refused":   {all, tally{done: some, not: map[kind]int{moveSeat: 20}}, 1},
		"a kind, at times": {all, tally{done: map[kind]int{moveSeat: 1}, not: map[kind]int{moveSeat: 9}}, 0},
	} {
		if got := judgeRun(c.seen, &c.done); len(got) != c.want {
			t.Errorf("%s: %q, want %d violations", name, got, c.want)
		}
	}
}

// endedWell says whether a process ended as it was told to: at once, or in order. asked says that the harness
// had sent it a signal. A full disk explains every other end; no other fault may end a node.
func endedWell(how string, asked, diskFull bool) bool {
	return diskFull || asked && (how == "exit status 0" || how == "signal: killed")
}

// TestEndedWell: a node that ends by itself is found, and so is one that fails when it is asked to stop.
func TestEndedWell(t *testing.T) {
	for _, c := range []struct {
		how             string
		asked, diskFull bool
		want            bool
	}{
		{"exit status 0", true, false, true},
		{"signal: killed", true, false, true},
		{"exit status 1", true, false, false},
		{"exit status 1", false, false, false},
		{"exit status 0", false, false, false},
		{"exit status 75", false, true, true},
	} {
		if got := endedWell(c.how, c.asked, c.diskFull); got != c.want {
			t.Errorf("%+v: %v", c, got)
		}
	}
}
