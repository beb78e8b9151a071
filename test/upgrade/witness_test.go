package upgrade_test

import (
	"fmt"
	"slices"
	"testing"
)

// miscounted lists what a witness has not seen exactly once, or should not have seen.
func miscounted(seen, want []string) (wrong []string) {
	counts := map[string]int{}
	for _, s := range seen {
		counts[s]++
	}
	for _, s := range want {
		if counts[s] != 1 {
			wrong = append(wrong, fmt.Sprintf("%s: %d times", s, counts[s]))
		}
	}
	for _, s := range missing(seen, want) {
		wrong = append(wrong, s+": unexpected")
	}
	return wrong
}

func wantOnce(t *testing.T, what string, seen, want []string) {
	t.Helper()
	if wrong := miscounted(seen, want); len(wrong) > 0 || len(want) == 0 {
		t.Errorf("want each of %d %s once, but got %q", len(want), what, wrong)
	}

	// What is missing may only be late. What is there too often is wrong on a machine of any speed.
	distinct := slices.Compact(slices.Sorted(slices.Values(seen)))
	if len(distinct) < len(seen) || len(missing(seen, want)) > 0 {
		t.Errorf("VIOLATION: some %s are doubled or unexpected", what)
	}
}

// awaitOnce waits until a witness has seen all that is wanted, and checks that it has seen each once.
func awaitOnce(t *testing.T, what string, witness func() []string, want []string) {
	t.Helper()
	var seen []string
	defer func() { wantOnce(t, what, seen, want) }() // after a timeout, this names what is missing
	eventually(t, "there are all "+what, func() bool {
		seen = witness()
		return len(missing(want, seen)) == 0
	})
}

func TestWitnessCanFail(t *testing.T) {
	got := miscounted([]string{"twice", "once", "denied", "twice"}, []string{"once", "twice", "lost"})
	if want := []string{"twice: 2 times", "lost: 0 times", "denied: unexpected"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
