package events

import "time"

// A lease lapses when its newest event has been behind the log for LapsesAfter, by the log clock of the
// node that asks (L6). Wall clocks and the broker's timestamps do not count. When the log clock does
// not cover the event, the lease is neither live nor lapsed: a node that wants the lease treats it as
// live, and the API shows it as unknown, unless the event came after a recent answer of the log's leader.

// Liveness says whether a lease that was not released is still good.
type Liveness int

// Liveness has three values, so that "unknown" is never taken for one of the other two.
const (
	LivenessUnknown Liveness = iota
	Live
	Lapsed
)

// Judge says whether a lease is live. unseen and known are what the log clock's UnseenFor returns for
// the lease's newest event.
func Judge(ttl, unseen time.Duration, known bool) Liveness {
	switch {
	case !known:
		return LivenessUnknown
	case unseen < LapsesAfter(ttl):
		return Live
	default:
		return Lapsed
	}
}

// Silence describes a node that has not renewed its presence for a heartbeat and can still do
// so. Both times are by the log clock of the node that asks.
type Silence struct {
	For    time.Duration // since its last renewal, at least
	Lapses time.Duration // until others may take its seats over, unless it renews
}

// Proves says whether the claim over a tenure with that TTL waited long enough. Evidence is
// written down in whole milliseconds.
func (o Over) Proves(ttl Millis) bool { return o.Unseen >= MillisOf(LapsesAfter(ttl.Duration())) }

// LapsesAfter is how old a lease's last event must be before another node may claim: the TTL
// plus a margin for the difference between two clocks over one TTL (docs/design/leases.md). The
// margin allows for a drift of one part in a hundred, far more than any quartz has. Its minimum
// covers the steps in which clocks are read and slewed.
func LapsesAfter(ttl time.Duration) time.Duration {
	return ttl + max(250*time.Millisecond, ttl/100)
}
