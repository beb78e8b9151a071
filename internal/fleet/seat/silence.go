package seat

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// rollCall has the presences that a pass read.
type rollCall struct {
	at  clock.Instant // before they were read
	all []Presence
}

// look looks at the fleet and keeps the presences for Seen and Silent.
func (h *Host) look(ctx context.Context) (Sight, error) {
	at := h.deps.Now()
	sight, err := h.deps.Fleet.Look(ctx)
	if err == nil {
		h.presences.Store(&rollCall{at, sight.Presences})
	}
	return sight, err
}

// Seen returns the newest event of a presence as the last pass read it, and how long ago that pass began to read. known is false
// if it read none of that incarnation.
func (h *Host) Seen(owner events.Incarnation) (seq uint64, since time.Duration, known bool) {
	last := h.presences.Load()
	for _, p := range last.all {
		if p.Owner == owner {
			return p.Last, clock.HolderElapsed(last.at, h.deps.Now()), true
		}
	}
	return 0, 0, false
}

// Silent returns the other incarnations that had not renewed their presence for a heartbeat
// when the last pass looked, and whose leases have not lapsed. A node without a presence is cut
// off itself, and returns none.
func (h *Host) Silent() map[events.Incarnation]events.Silence {
	silent := map[events.Incarnation]events.Silence{}
	if _, here := h.Presence(); !here {
		return silent
	}
	last := h.presences.Load()
	since := clock.HolderElapsed(last.at, h.deps.Now()) // they may have renewed in this time
	for _, p := range last.all {
		if p.Ended {
			continue
		}
		age, known := h.deps.LogClock.UnseenFor(p.Last)
		if p.Owner == h.deps.Self || age-since < h.cfg.Heartbeat() || events.Judge(h.cfg.TTL, age, known) != events.Live {
			continue
		}
		silent[p.Owner] = events.Silence{For: age, Lapses: events.LapsesAfter(h.cfg.TTL) - age}
	}
	return silent
}
