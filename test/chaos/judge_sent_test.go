package chaos_test

import (
	"fmt"
	"testing"
)

// judgeSent: work that is run again sends its mail under the ids of the run before (W1).
// Under other ids, each copy would be mail of its own, done once.
func judgeSent(e *evidence) (violations []string) {
	type work struct{ seat, key string }
	type run struct {
		work
		node  string
		epoch uint64
	}
	type place struct {
		work
		to string
		n  int // among what the run sent there
	}
	sent := map[run]map[string]int{} // how much, by receiver
	first := map[place]record{}
	for _, r := range e.records {
		of := work{r.Seat, r.WorkKey}
		in := run{of, r.Node, r.Epoch}
		switch r.Kind {
		case recBegin:
			sent[in] = map[string]int{}
		case recSent:
			at := place{of, r.To, sent[in][r.To]}
			sent[in][r.To]++
			if before, again := first[at]; !again {
				first[at] = r
			} else if before.Sent != r.Sent {
				violations = append(violations, fmt.Sprintf("%s sent %s to %s at %s (epoch %d, attempt %d), and the same mail as %s at %s (epoch %d, attempt %d)",
					r.Seat, before.Sent, r.To, e.at(before.At), before.Epoch, before.Attempt, r.Sent, e.at(r.At), r.Epoch, r.Attempt))
			}
		}
	}
	return violations
}

// TestJudgeSent: mail that a second run sends under another id is found, and nothing else.
func TestJudgeSent(t *testing.T) {
	begin := func(epoch uint64) record {
		return record{Kind: recBegin, Seat: "s", Node: "a", Epoch: epoch, WorkKey: "w"}
	}
	sent := func(epoch uint64, id, to string) record {
		r := begin(epoch)
		r.Kind, r.Sent, r.To = recSent, id, to
		return r
	}
	for name, c := range map[string]struct {
		records []record
		want    int
	}{
		"once":          {[]record{begin(1), sent(1, "x", "z"), sent(1, "y", "z")}, 0},
		"again":         {[]record{begin(1), sent(1, "x", "z"), begin(2), sent(2, "x", "z"), sent(2, "y", "z")}, 0},
		"same tenure":   {[]record{begin(1), sent(1, "x", "z"), begin(1), sent(1, "x", "z")}, 0},
		"to another":    {[]record{begin(1), sent(1, "x", "z"), sent(1, "y", "q")}, 0},
		"by another id": {[]record{begin(1), sent(1, "x", "z"), begin(2), sent(2, "y", "z")}, 1},
	} {
		if got := judgeSent(&evidence{records: c.records}); len(got) != c.want {
			t.Errorf("%s: %q, want %d violations", name, got, c.want)
		}
	}
}
