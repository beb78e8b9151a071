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

// A pulse can end while the node's clocks still call it fresh, and its seats are given up only one after the other.
func TestAQuickSeatActsOnlyUnderThePulseThatItNames(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		_, _, _, c := pulsing(t, nil)
		for name, epoch := range map[string]uint64{"no pulse": 0, "the next pulse": 2} {
			own := c.Host.SwapPulse(epoch)
			if left, _ := c.Host.Fresh("quick-c"); left > 0 || admitted(c, "quick-c") {
				t.Errorf("%s: the quick seat acts, and is fresh for %v", name, left)
			}
			if !admitted(c, "patient-c") {
				t.Errorf("%s: the patient seat does not act", name)
			}

			c.Host.SwapPulse(own)
			if !admitted(c, "quick-c") {
				t.Fatal("the quick seat does not act under its own pulse")
			}
		}
	})
}
