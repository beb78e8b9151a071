package estate

import (
	"time"

	"github.com/seat-tenure/tenure/projections"
)

// The six reasons for which a copy is wrong (C2).
const (
	reasonStopped     = "stopped"
	reasonEvicted     = "evicted"
	reasonBelowFloor  = "below_floor"
	reasonWrongStream = "wrong_stream"
	reasonStalled     = "stalled"
	reasonUndecodable = "undecodable"
)

var remedies = map[string]string{
	reasonStopped:     "repair the disk, or remove the damaged event from ESTATE; it is retried",
	reasonEvicted:     "run tenure estate readmit",
	reasonBelowFloor:  "nothing if the copy is rebuilding; else restore this node's connection to the broker",
	reasonWrongStream: "if no copy serves, run tenure retention reanchor; else stop this node and remove estate/ from its data directory",
	reasonStalled:     "make room on this node's disk, and check its connection to the broker",
	reasonUndecodable: "upgrade this node",
}

// floorHeartbeats is how long a copy serves while it cannot read the floor.
const floorHeartbeats = 4

// health is what has been observed about a copy. A zero time means that the condition does not hold.
type health struct {
	verified    bool // against the log, since this process opened it
	wrongStream bool
	stopped     bool
	gap         bool // it met one, and is not complete again yet
	evicted     bool

	unreadable  time.Time // since when the floor is
	unverified  time.Time // since when checks against the log fail
	undecodable time.Time // since when it waits at such an event
	waiting     time.Time // since when events wait without any being applied
	checked     time.Time // when the leader last answered

	head   uint64    // the leader's, as last seen
	goal   uint64    // the head of one sweep ago
	next   uint64    // the goal after it,
	nextAt time.Time // and when that was seen
}

// sawHead records the leader's head for a copy at position.
func (h *health) sawHead(head, position uint64, now time.Time, sweep time.Duration) {
	switch {
	case h.nextAt.IsZero():
		h.goal, h.next, h.nextAt = head, head, now
	case now.Sub(h.nextAt) >= sweep*9/10: // ticks jitter
		h.goal, h.next, h.nextAt = h.next, head, now
	}
	if h.head, h.checked = head, now; head > position && h.waiting.IsZero() {
		h.waiting = now
	}
}

// judge returns the state of a copy, and the reason if it is wrong. Lag alone never makes it wrong (C1).
func (h *health) judge(cp checkpoint, now time.Time, t Timings) (projections.CopyState, string) {
	const out = projections.CopyOutOfService
	switch {
	case h.wrongStream:
		return out, reasonWrongStream
	case h.stopped:
		return out, reasonStopped
	case lasted(h.unreadable, now, floorHeartbeats*t.Heartbeat):
		return out, reasonBelowFloor
	case lasted(h.undecodable, now, t.DeferralGrace):
		return out, reasonUndecodable
	case h.undecodable.IsZero() && lasted(h.waiting, h.checked, t.StallAfter):
		return out, reasonStalled
	case (!h.verified || !cp.Complete) && lasted(h.unverified, now, t.StallAfter): // else its node would never claim a seat
		return out, reasonStalled
	case h.gap:
		return projections.CopyRebuilding, reasonBelowFloor
	case !h.verified || !cp.Complete:
		return projections.CopyRebuilding, ""
	case h.evicted:
		return out, reasonEvicted
	case cp.Position < h.goal || !h.undecodable.IsZero():
		return projections.CopyBehind, ""
	}
	return projections.CopyCurrent, ""
}

func lasted(since, now time.Time, d time.Duration) bool {
	return !since.IsZero() && now.Sub(since) >= d
}

func serves[S ~string](state S) bool {
	return state == S(projections.CopyCurrent) || state == S(projections.CopyBehind)
}
