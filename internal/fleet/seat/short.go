package seat

import (
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// A short lease is one whose TTL is below the fleet's. It lapses long before its holder's presence
// does. So while the company has such seats, every node renews its presence as often as the shortest
// of them, and a presence that is older than a seat's TTL has no part in that seat's shares.
// All of this only decides who tries to claim. Whether a lease has lapsed is judged by its own newest event.

// passAgain is the first pause before a pass is repeated that left short leases waiting.
const passAgain = 250 * time.Millisecond

// short returns ttl if it is below the fleet's, and otherwise 0.
func (c Config) short(ttl time.Duration) time.Duration {
	if ttl >= c.TTL {
		return 0
	}
	return ttl
}

// shortTTL returns the TTL for a new tenure of the seat; 0 for the fleet's, which is safe for every seat.
func (h *Host) shortTTL(handle string) time.Duration {
	offer, err := h.deps.Fleet.Offer(handle)
	if err != nil {
		return 0
	}
	return h.cfg.short(offer.Seat.LeaseTTL)
}

// lostShort reports whether this is a short lease that the node has lost, and so claims again.
func (s *holding) lostShort() bool { return s.over && s.tenure.ShortTTL > 0 }

// regains reports whether the node will claim the seat again once it is released.
func (x *holdings) regains(handle string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	s, ok := x.held[handle]
	return ok && s.lostShort()
}

// learnTTLs takes in which short TTLs the company has.
func (w *sweeper) learnTTLs(seats []placement.Seat) {
	w.shortTTLs = nil
	var capped []string
	for _, s := range seats {
		if s.LeaseTTL > w.cfg.TTL {
			capped = append(capped, s.Handle)
		}
		if ttl := w.cfg.short(s.LeaseTTL); ttl > 0 && !slices.Contains(w.shortTTLs, ttl) {
			w.shortTTLs = append(w.shortTTLs, ttl)
		}
	}
	if len(capped) > 0 && !slices.Equal(capped, w.capped) {
		w.log.Warn(logTTLCapped, "seats", capped, "fleet", w.cfg.TTL, "do", "shorten or remove their lease_ttl")
	}
	w.capped = capped
	var shortest time.Duration
	if len(w.shortTTLs) > 0 {
		shortest = slices.Min(w.shortTTLs)
	}
	if w.presence.setPace(shortest) {
		poke(w.hurry)
	}
}

// nextPass returns when an early pass is due after this one; 0 for none. Urgent seats that it has left waiting cannot wait
// for the next interval. But each start that fails costs an epoch, so the pauses grow with the time that this has lasted.
func (w *sweeper) nextPass(pass Pass) time.Duration {
	if !pass.leftUrgent {
		w.waitingSince = time.Time{}
		return pass.NextLapse
	}
	if w.waitingSince.IsZero() {
		w.waitingSince = time.Now()
	}
	return sooner(pass.NextLapse, max(passAgain, time.Since(w.waitingSince)/4), true)
}

// anyFreeShort reports whether one of these seats, which the node does not hold, has no live holder and would get a
// short lease. The view may not show yet that the node has given one back.
func (w *sweeper) anyFreeShort(handles []string, v placement.View) bool {
	return len(w.shortTTLs) > 0 && slices.ContainsFunc(handles, func(handle string) bool {
		owner := v.Owner[handle]
		return (owner == "" || owner == w.cfg.NodeID) && w.shortTTL(handle) > 0
	})
}

// nextSilence is the earlier of next and when the peer can lose its part in the shares of short leases.
func (w *sweeper) nextSilence(next time.Duration, p Presence, unseen map[events.Incarnation]time.Duration) time.Duration {
	for _, ttl := range w.shortTTLs {
		wait, known := w.deps.LogClock.Earliest(p.Last, ttl)
		switch {
		case !known: // it has just renewed
			next = sooner(next, ttl, true)
		case wait > 0:
			next = sooner(next, wait, true)
		case unseen[p.Owner] < events.LapsesAfter(ttl): // this pass has not counted that yet
			next = sooner(next, passAgain, true)
		}
	}
	return next
}

// unseen returns how old the presences of other nodes are, where that counts against them.
func (h *Host) unseen(s Sight) map[events.Incarnation]time.Duration {
	if !h.presence.steady() {
		return nil
	}
	ages := make(map[events.Incarnation]time.Duration, len(s.Presences))
	for _, p := range s.Presences {
		if age, known := h.deps.LogClock.UnseenFor(p.Last); known && p.Owner != h.deps.Self {
			ages[p.Owner] = age
		}
	}
	return ages
}

// Unseen returns how long the other nodes had not renewed their presence when the last pass looked. It is
// empty if the company has no short lease, or if this node could not renew its own either.
func (h *Host) Unseen() map[events.Incarnation]time.Duration { return h.presences.Load().unseen }

// setPace sets the company's shortest TTL, 0 if it has no short lease, and reports whether that is news.
func (p *presence) setPace(ttl time.Duration) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if ttl == p.pace {
		return false
	}
	p.pace, p.resumed = ttl, p.deps.Now()
	return true
}

func (p *presence) currentPace() time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.pace
}

// steady reports whether a peer's silence says something about the peer. While the log elects a leader
// nobody can renew, and afterwards each node would take the seats of all others. So this node's own
// renewals must have been stored in time for half a heartbeat, in which a healthy peer has renewed too.
func (p *presence) steady() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := p.deps.Now()
	return p.pace > 0 && p.tenure != nil && !p.overdue(now) && clock.HolderElapsed(p.resumed, now) >= p.pace/6
}

// overdue reports whether the presence has missed a renewal at its pace. The caller has locked mu.
func (p *presence) overdue(now clock.Instant) bool {
	return clock.HolderElapsed(p.proved, now) > p.pace/2
}
