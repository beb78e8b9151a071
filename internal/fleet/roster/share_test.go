package roster_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// TestSharesAreAPartition: whatever the number of nodes, each seat is in exactly one
// node's share.
func TestSharesAreAPartition(t *testing.T) {
	for of := 1; of <= 7; of++ {
		for i := range 500 {
			handle, owners := fmt.Sprintf("s%d", i), 0
			for at := range of {
				if roster.InShare(at, of, handle) {
					owners++
				}
			}
			if owners != 1 {
				t.Fatalf("%s is in %d shares of %d", handle, owners, of)
			}
		}
	}
}

// TestHeadway: others are stuck once they had as much left for all of the patience,
// and not while it gets less, or when nothing is left.
func TestHeadway(t *testing.T) {
	began := clock.System()
	for name, c := range map[string]struct {
		left []int // a second apart
		want bool
	}{
		"just seen":        {[]int{5}, false},
		"soon":             {[]int{5, 5, 5}, false},
		"as much too long": {[]int{5, 5, 5, 5}, true},
		"it got less":      {[]int{9, 9, 9, 5, 5}, false},
		"nothing is left":  {[]int{0, 0, 0, 0, 0}, false},
	} {
		var h roster.Headway
		stuck := false
		for i, left := range c.left {
			stuck = h.Stuck(left, began.Add(time.Duration(i)*time.Second), 2900*time.Millisecond)
		}
		if stuck != c.want {
			t.Errorf("%s: stuck %v, want %v", name, stuck, c.want)
		}
	}
}
