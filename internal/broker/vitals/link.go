package vitals

import (
	"fmt"
	"slices"
	"time"
)

const (
	// LinkRound is the least time between two observations of a Link.
	LinkRound = 500 * time.Millisecond
	// silentRounds make 3 s, after which a server may call for an election.
	silentRounds = 6

	// A server flaps if it has lost the others so often in so long.
	flaps      = 3
	flapWindow = 10 * time.Minute
)

// Link follows whether a server hears the others. One that does not calls for elections in vain, and its higher term
// deposes the leaders when it returns.
//
// It counts rounds and not time, so a process that was starved or frozen does not blame the network.
type Link struct {
	met    bool
	silent int // rounds in a row
	losses []time.Time
}

// Observe takes one round: whether a message of any other server has arrived. It returns the link's problem, or "".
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

	return fmt.Sprintf("has lost the other servers %d times in %d minutes, and each return can stall all seats", len(l.losses), flapWindow/time.Minute)
}
