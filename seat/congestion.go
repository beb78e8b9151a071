package seat

import "time"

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

// A backpressure decides whether a pass leaves its claims to a later one.
type backpressure struct {
	since time.Time // of the first pass in a row that has; zero if the last has not
}

// yields is told how long the log took to answer, and how many seats are free. A few never wait.
func (b *backpressure) yields(latency time.Duration, free int, now time.Time) bool {
	if b.since.IsZero() {
		b.since = now
	}
	if latency >= congestedFrom && free > firstClaims && now.Sub(b.since) < maxYield {
		return true
	}

	b.since = time.Time{}

	return false
}
