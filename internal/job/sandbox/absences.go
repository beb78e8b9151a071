package sandbox

import (
	"sync"
	"time"
)

// Absences measures for how long nodes have not renewed their presence. It has to be told of renewals all the time, because the event
// log prunes the last one of a node that is gone.
//
// Its clock runs only while this process sees that presences are renewed. So an outage of the event log does not count as an
// absence, and neither does a time in which this process was frozen or cut off.
type Absences struct {
	// MaxGap is the longest time between two sightings in a fleet that works. The clock stops after it.
	MaxGap time.Duration
	// Watched is the method of broker.LogClock.
	Watched func() time.Duration

	mu      sync.Mutex
	clock   time.Duration // at the newest event of any presence
	watched time.Duration // what Watched returned then
	seen    map[string]sighting
}

// A sighting is the newest event of a node's presence.
type sighting struct {
	seq uint64
	at  time.Duration // on the clock of Absences
}

// Saw takes in an event of a node's presence. It ignores one that it knows, and the node "".
func (a *Absences) Saw(node string, seq uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if node == "" || seq <= a.seen[node].seq {
		return
	}
	if a.seen == nil {
		a.seen = map[string]sighting{}
	}

	watched := a.Watched()
	a.clock = a.clockAt(watched)
	a.watched = watched
	a.seen[node] = sighting{seq, a.clock}
}

// Of returns for how long, at least, a node has been absent. One that was never seen has been so since this process started.
func (a *Absences) Of(node string) time.Duration {
	a.mu.Lock()
	defer a.mu.Unlock()

	return a.clockAt(a.Watched()) - a.seen[node].at
}

// clockAt reads the clock. The caller holds mu.
func (a *Absences) clockAt(watched time.Duration) time.Duration {
	return a.clock + min(max(0, watched-a.watched), a.MaxGap)
}
