package seat

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

const (
	beatsPerPulse = 4 // renewals in a TTL
	tripsPerPulse = 5 // slow round trips that fit into a TTL

	// The slowest of the recent round trips are accidents, such as an election, and do not lengthen the pulse.
	recentTrips = 16
	accidents   = 2

	// maxSettle bounds the time that peers get to renew after an outage. It covers reconnects and NATS's own elections.
	maxSettle = 10 * time.Second
)

// pace is the arithmetic of a node's pulse, without a clock.
type pace struct {
	proved   clock.Instant // before the newest stored write was sent
	ttl      time.Duration // as that write states it
	answered clock.Instant // when its answer came
	trips    [recentTrips]time.Duration

	resumed clock.Instant // when the last late answer came
	settle  time.Duration // how long after that the peers may still be late too
}

// left returns how much longer the pulse is fresh.
func (p pace) left(now clock.Instant) time.Duration {
	return p.ttl - clock.HolderElapsed(p.proved, now)
}

// wanted returns the TTL that the recent round trips ask for.
func (p pace) wanted(most time.Duration) time.Duration {
	slices.Sort(p.trips[:])
	slow := min(tripsPerPulse*p.trips[recentTrips-1-accidents], most)

	return max(events.PulseTTL, slow).Truncate(time.Millisecond)
}

// next returns the TTL for a renewal that is sent now. It is never below what is left: that renewal may be stored without an
// answer, and peers would use its TTL while this node still uses the older one.
func (p pace) next(now clock.Instant, most time.Duration) time.Duration {
	return max(p.wanted(most), p.left(now).Truncate(time.Millisecond))
}

// claimed takes in a new pulse. The round trips of the last one still count.
func (p *pace) claimed(sent, now clock.Instant, ttl time.Duration) {
	*p = pace{proved: sent, answered: sent, resumed: now, settle: ttl / 3, trips: p.trips}
	p.stored(sent, now, ttl)
}

// stored takes in a write that was sent at one instant, and answered at the other.
func (p *pace) stored(sent, now clock.Instant, ttl time.Duration) {
	gap := clock.HolderElapsed(p.proved, now)
	if p.late(now) {
		settle := ttl / 3
		if gap > events.LapsesAfter(ttl) {
			settle = max(settle, min(gap, maxSettle))
		}
		p.settle = max(settle, p.settle-clock.TakerElapsed(p.resumed, now))
		p.resumed = now
	}

	// A trip counts from when the write was due, so a starved process measures its own delays too.
	copy(p.trips[1:], p.trips[:])
	p.trips[0] = min(gap-p.ttl/beatsPerPulse, clock.HolderElapsed(p.answered, now))
	p.proved, p.answered, p.ttl = sent, now, ttl
}

// late reports whether a renewal is overdue by a whole beat.
func (p pace) late(now clock.Instant) bool { return p.left(now) < p.ttl/2 }

// blames reports whether a peer's silence of that length says something about the peer. While the log is away nobody can renew,
// and the first node to return would revoke all others. A node that finds the log slow grants them as much time as it takes itself.
func (p pace) blames(silence time.Duration, now clock.Instant) bool {
	return !p.late(now) && clock.TakerElapsed(p.resumed, now) >= p.settle && silence >= events.LapsesAfter(p.ttl)
}
