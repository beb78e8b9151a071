package chaos_test

import (
	"fmt"
	"testing"

	"github.com/seat-tenure/tenure/graph/client"
)

// atRest says what a node's answer about every seat lacks of that of a fleet at rest. Its view must have
// reached logEnd: one that no longer moves agrees with the log for ever, at the position where it stopped.
func atRest(position uint64, answer []client.Seat, logEnd uint64) error {
	if position < logEnd {
		return fmt.Errorf("its view is at position %d, but the log had already got to %d", position, logEnd)
	}
	held := 0
	for _, s := range answer {
		if s.State == "HELD" {
			held++
		} else if s.State != "REMOVED" {
			return fmt.Errorf("%s is %s", s.Handle, s.State)
		}
	}
	if held < seats {
		return fmt.Errorf("%d of %d seats are held", held, seats)
	}
	return nil
}

// TestAtRest: a view that stopped, a seat without a holder and one that is left out are found.
func TestAtRest(t *testing.T) {
	for name, c := range map[string]struct {
		position uint64
		states   []string // of the first seats; the others are held
		seats    int
		rests    bool
	}{
		"at rest":                      {8, nil, seats, true},
		"further on":                   {9, nil, seats, true},
		"with a seat that was removed": {8, []string{"REMOVED"}, seats + 1, true},
		"stopped":                      {7, nil, seats, false},
		"not held":                     {8, []string{"UNOWNED"}, seats + 1, false},
		"one too few":                  {8, nil, seats - 1, false},
	} {
		answer := make([]client.Seat, c.seats)
		for i := range answer {
			answer[i] = client.Seat{Handle: seatName(i), State: "HELD"}
		}
		for i, state := range c.states {
			answer[i].State = state
		}
		if err := atRest(c.position, answer, 8); (err == nil) != c.rests {
			t.Errorf("%s: %v", name, err)
		}
	}
}
