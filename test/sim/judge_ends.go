package sim

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Gone takes in that a process has ended, with all its programs. It must be told before the process's witness speaks.
func (j *Judge) Gone(owner events.Incarnation) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.gone[owner] = true
}

// ended judges a proof that a process has ended.
func (j *Judge) ended(e events.NodeEnded, at time.Time) {
	if !j.gone[e.Owner] {
		j.fault("at %s the log says that %s has ended, and it runs", clockOf(at), e.Owner)
	}
	j.ends[e.Owner] = true
}

// claimedOverEnded judges a claim that has not waited for a lapse, because the holder is said to have ended.
func (j *Judge) claimedOverEnded(e events.LeaseClaimed, at time.Time) {
	if e.Over == nil || e.Over.Ended == 0 {
		return
	}
	j.tally.Witnessed++
	if !j.ends[e.Over.Owner] {
		j.fault("at %s %s took %s from %s, whose end is not in the log", clockOf(at), e.Owner, e.Lease, e.Over.Owner)
	}
}
