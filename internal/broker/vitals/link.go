package vitals

import (
	"fmt"
	"slices"
	"time"
)

const (
	// silentRounds are a loss. They are the rounds of package election, and make 3 s with those before it finds a server silent.
	silentRounds = 24

	// A server flaps if it has lost the others so often in so long.
	flaps      = 3
	flapWindow = 10 * time.Minute
)

// Link follows whether a server hears the others. While it does not, its seats wait, and the log has no copy to spare.
//
// It counts rounds and not time, so a process that was starved or frozen does not blame the network.
type Link struct {
	met    bool
	silent int // rounds in a row
	losses []time.Time
}

// Observe takes one round: whether any other server is heard. It returns the link's problem, or "".
func (l *Link) Observe(heard bool, now time.Time) (problem string) {
	l.met = l.met || heard
	l.silent++
	if heard {
		l.silent = 0
	}

	l.losses = slices.DeleteFunc(l.losses, func(at time.Time) bool { return now.Sub(at) >= flapWindow })
	if l.met && l.silent == silentRounds {
		l.losses = append(l.losses, now)
	}
	if len(l.losses) < flaps {
		return ""
	}

	return fmt.Sprintf("has lost the other servers %d times in %d minutes", len(l.losses), flapWindow/time.Minute)
}
