package chaos_test

import (
	"fmt"
	"testing"
)

// judgeFamilies: once a turn of a seat begins on a node, nothing lives there any more of
// what an earlier turn of the seat had started (H6, H7). It also says how many processes
// were left behind.
func judgeFamilies(e *evidence) (violations []string, left int) {
	type place struct{ seat, node string }
	newest := map[place]record{}
	seen, told := map[string]bool{}, map[string]bool{}
	for _, r := range e.records {
		at, run := place{r.Seat, r.Node}, fmt.Sprint(r.Seat, " ", r.Node, " ", r.Epoch, " ", r.WorkKey, " ", r.Attempt)
		switch r.Kind {
		case recBegin:
			newest[at] = r
		case recAlive:
			if !seen[run] {
				seen[run] = true
				left++
			}
			now := newest[at]
			if same := now.Epoch == r.Epoch && now.WorkKey == r.WorkKey && now.Attempt == r.Attempt; !same && !told[run] {
				told[run] = true
				violations = append(violations, fmt.Sprintf("%s: a process of the turn under epoch %d, attempt %d, lived on %s at %s, after the turn under epoch %d, attempt %d, had begun there at %s",
					r.Seat, r.Epoch, r.Attempt, r.Node, e.at(r.At), now.Epoch, now.Attempt, e.at(now.At)))
			}
		}
	}
	return violations, left
}

// TestJudgeFamilies: what lives on beside the seat's next turn on the same node is found,
// and nothing else.
func TestJudgeFamilies(t *testing.T) {
	rec := func(kind, node, work string, at int64) record {
		return record{Kind: kind, Seat: "s", Node: node, Epoch: 1, WorkKey: work, Attempt: 1, At: at}
	}
	for name, c := range map[string]struct {
		records []record
		want    int
	}{
		"ended before": {[]record{rec(recBegin, "a", "w", 1), rec(recAlive, "a", "w", 2), rec(recBegin, "a", "x", 3)}, 0},
		"lives on":     {[]record{rec(recBegin, "a", "w", 1), rec(recBegin, "a", "x", 2), rec(recAlive, "a", "w", 3), rec(recAlive, "a", "w", 4)}, 1},
		"elsewhere":    {[]record{rec(recBegin, "a", "w", 1), rec(recBegin, "b", "x", 2), rec(recAlive, "a", "w", 3)}, 0},
	} {
		if got, left := judgeFamilies(&evidence{records: c.records}); len(got) != c.want || left != 1 {
			t.Errorf("%s: %d left behind, %v, want %d violations", name, left, got, c.want)
		}
	}
}
