package vitals

import (
	"fmt"
	"slices"
	"time"
)

const (
	// slowFlush is ten times what a spinning disk needs. Each turn waits for several flushes of the leader.
	slowFlush = 250 * time.Millisecond
	// muchFaster is how many times faster the others must be for the lead to move.
	muchFaster = 5
	// hungFlush is how long one flush that has not ended takes to count by itself.
	hungFlush = 5 * time.Second

	flushesKept = 5

	// How long a disk must be slow before its server gives up the lead, and before people are told.
	yieldAfter = 3 * time.Second
	alarmAfter = 20 * time.Second
)

// Flushes has the times of a server's latest flushes.
type Flushes struct {
	took  []time.Duration
	since time.Time // of the one under way; zero if there is none
}

// Begin notes that a flush is under way.
func (f *Flushes) Begin(now time.Time) { f.since = now }

// End notes that it is over. One that failed says nothing of the disk's speed.
func (f *Flushes) End(now time.Time, ok bool) {
	if ok {
		f.took = append(f.took, max(now.Sub(f.since), 1))
		f.took = f.took[max(0, len(f.took)-flushesKept):]
	}
	f.since = time.Time{}
}

// Typical returns their median, so that a single slow one moves nothing. It returns 0 before the first.
func (f *Flushes) Typical(now time.Time) (d time.Duration) {
	if len(f.took) > 0 {
		d = slices.Sorted(slices.Values(f.took))[(len(f.took)-1)/2]
	}
	if !f.since.IsZero() && now.Sub(f.since) >= hungFlush {
		d = max(d, now.Sub(f.since))
	}

	return d
}

// MuchSlower reports whether a majority of the servers could go on without this one, and would be much faster.
func (s Status) MuchSlower(others []Status, servers int) bool {
	faster := 0
	for _, o := range others {
		if o.Flush > 0 && o.Flush*muchFaster <= s.Flush && !o.Has(Damaged) {
			faster++
		}
	}

	return s.Flush >= slowFlush && faster > servers/2
}

// Disk follows a server's disk over time.
type Disk struct {
	slow, slower time.Time // since when; zero while it is not
}

// Observe returns the disk's problem, or "", and whether the server should lead nothing.
func (d *Disk) Observe(own Status, others []Status, servers int, now time.Time) (problem string, yield bool) {
	if lasted(&d.slow, own.Flush >= slowFlush, now) >= alarmAfter {
		problem = fmt.Sprintf("has a slow disk: a flush takes %v", own.Flush.Round(100*time.Millisecond))
	}

	return problem, lasted(&d.slower, own.MuchSlower(others, servers), now) >= yieldAfter
}

// lasted returns for how long a condition has held, and keeps its beginning in since.
func lasted(since *time.Time, holds bool, now time.Time) time.Duration {
	switch {
	case !holds:
		*since = time.Time{}
		return 0
	case since.IsZero():
		*since = now
	}

	return now.Sub(*since)
}
