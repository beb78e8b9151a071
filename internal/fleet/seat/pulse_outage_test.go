package seat_test

import (
	"testing"
	"testing/synctest"
	"time"
)

// A node must not lose its pulse because it was pausing between two repeats of a renewal when the log came back.
func TestNodesNeedNotFindTheLogAgainAtTheSameMoment(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, a, b, c := pulsing(t, nil)
		for away := time.Second; away < 2*time.Second; away += 50 * time.Millisecond {
			cutOff(true, a, b, c)
			f.Advance(away)
			cutOff(false, a, b)
			f.Advance(300 * time.Millisecond)
			cutOff(false, c)
			f.Advance(10 * time.Second)
		}

		noSeatMoved(t, f)
	})
}
