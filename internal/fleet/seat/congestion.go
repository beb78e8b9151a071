package seat

import (
	"time"

	"github.com/seat-tenure/tenure/aggregates/placement"
)

// A busy log makes a batch slow by its round trips, whatever its size. Small batches would only multiply those, and the
// passes between them. So the node takes busyBatch seats at a time, and waits until the log and its view have dealt with them.
const (
	busyBatch = 16
	maxLag    = 30 * time.Second
)

// busyFor returns how much longer than usual the seats of a batch may take to come up, after their claims and
// takeovers took so long. It is 0 unless the log is busy.
func busyFor(took, interval time.Duration) time.Duration {
	if took < interval/4 {
		return 0
	}
	return min(2*took, maxLag)
}

// Every node reads every claim, so a fleet that claims thousands of seats at once can delay its own renewals until
// seats lapse. Nodes therefore leave out passes while the log answers late.
const (
	congestedFrom = 500 * time.Millisecond
	maxYield      = time.Minute // so that a log that is always slow gets its claims too
)

// congested is told how long the log took to answer, and how many seats are concerned. A few never wait.
func congested(latency time.Duration, seats int) bool {
	return latency >= congestedFrom && seats > firstClaims
}

// rests reports whether the next regular pass is put off, because each reads all presences from the log. Once few
// seats of a large company are free, only nodes with nothing to claim or release rest.
func rests(latency time.Duration, seats int, plan placement.Plan) bool {
	atShare := plan.Held == plan.Capacity
	return congested(latency, plan.Free) || atShare && congested(latency, seats)
}

// rest is the pause after such a pass. Above a heartbeat, the presences that it read could look lapsed.
func (c Config) rest() time.Duration {
	return max(c.SweepInterval, min(3*c.SweepInterval, c.Heartbeat()))
}

// A backpressure decides whether a pass leaves its claims to a later one.
type backpressure struct {
	since time.Time // of the first pass in a row that has; zero if the last has not
}

// yields reports whether the log is congested, but not for longer than maxYield in a row.
func (b *backpressure) yields(latency time.Duration, free int, now time.Time) bool {
	if b.since.IsZero() {
		b.since = now
	}
	if congested(latency, free) && now.Sub(b.since) < maxYield {
		return true
	}

	b.since = time.Time{}

	return false
}
