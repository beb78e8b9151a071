package asktimeout

import (
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
)

// timers counts how long the questions in one inbox have waited.
type timers struct {
	scanned uint64                   // the position in MAIL up to which the inbox was searched
	waited  map[uint64]time.Duration // by position in MAIL
	sampled time.Time                // the last tick, if time counted then
}

// unsettled reports whether the mail at a position still waits.
func unsettled(c events.CursorSnapshot, seq uint64) bool {
	_, open := aggregates.OpenMail(c.Open, seq)
	return open || seq > c.Read
}

func (t *timers) forgetSettled(c events.CursorSnapshot) {
	maps.DeleteFunc(t.waited, func(seq uint64, _ time.Duration) bool { return !unsettled(c, seq) })
}

// advance adds the time since the last tick if time counted at both ends, and returns the overdue questions in
// order. It adds at most maxStep: after a longer gap another node had the duty, and nothing is known about the seat.
func (t *timers) advance(now time.Time, counts bool, maxStep, timeout time.Duration) (overdue []uint64) {
	last := t.sampled
	if t.sampled = now; !counts {
		t.sampled = time.Time{}
	}
	if !counts || last.IsZero() {
		return nil
	}
	for seq := range t.waited {
		if t.waited[seq] += min(now.Sub(last), maxStep); t.waited[seq] >= timeout {
			overdue = append(overdue, seq)
		}
	}
	slices.Sort(overdue)
	return overdue
}

// headStart returns how long a question is known to have waited when it is first seen. Without it, a fleet that
// restarts every day would never time out a question. stopped is when the seat was paused or lost its holder.
func headStart(now, sent, stopped time.Time) time.Duration {
	if stopped.IsZero() {
		return 0
	}
	return max(0, min(now.Sub(sent), now.Sub(stopped)))
}
