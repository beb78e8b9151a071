package seat

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/clock"
)

// Renewals are sent at 0.7 to 0.9 of a heartbeat, so that a healthy holder is
// never stale (A4); the jitter keeps a fleet's renewals apart.
const (
	earliestBeat = 0.7
	beatSpread   = 0.2
	// retryBeat is the pause after a round that was not answered, as a part of a
	// heartbeat: admission comes back with the first answer (A2).
	retryBeat = 0.1
	// roundBeats is how many heartbeats a round waits for its answers. A renewal that is
	// answered late still proves the time from when it was sent; the round after it would
	// only learn that it was stored. Seats that were claimed meanwhile wait for the next one.
	roundBeats = 2
)

// heartbeats renews the presence and the seats in rounds until ctx ends.
// A round is due so long after the one before
// was begun, not ended: slow answers must not make a holder stale (A4).
func (h *Host) heartbeats(ctx context.Context) {
	duty := h.deps.Watchdog.Watch("heartbeat")
	defer duty.Done()
	last, pause := time.Now(), earliestBeat
	for {
		timer := time.NewTimer(min(h.part(pause)-time.Since(last), h.untilExpiry()))
		select {
		case <-ctx.Done():
			timer.Stop()
			return
		case <-timer.C:
		}
		duty.Waits(0)
		h.expire(ctx)
		last, pause = time.Now(), earliestBeat+beatSpread*rand.Float64()
		if !h.beat(ctx) {
			last, pause = time.Now(), retryBeat
		}
		h.retry(ctx)
	}
}

// part is a part of a heartbeat.
func (h *Host) part(of float64) time.Duration { return time.Duration(of * float64(h.cfg.Heartbeat())) }

// beat renews everything in one round and says whether all of
// it was answered.
func (h *Host) beat(ctx context.Context) bool {
	ts := h.renewable()
	if len(ts) == 0 {
		return true
	}
	began, sent := time.Now(), h.deps.Now() // before the first send: nothing later is proven by it
	round, cancel := context.WithTimeout(ctx, min(h.part(roundBeats), h.untilExpiry()))
	results := h.deps.Leases.Renew(round, ts)
	cancel()
	h.observeStep(StepRenew, outcomeOfAll(results), began)
	answered, renewed := true, []string(nil)
	for _, r := range results {
		seat := r.Tenure.Lease.Kind == events.KindSeat
		switch {
		case r.Err == nil:
			if !seat {
				h.presence.renewed(r.Tenure, sent)
			} else if h.renewed(r.Tenure, sent) {
				renewed = append(renewed, r.Tenure.Lease.ID)
			}
		case r.Refused():
			h.lost(ctx, r.Tenure, events.ReasonRenewRefused)
		default:
			// It says nothing of ownership, so the seat is kept (A2), until the time
			// that it bought is over (A3).
			answered = false
			h.renewalFailed(r.Tenure)
			h.log.Warn(logRenewUnknown, "lease", r.Tenure.Lease.String(), keyEpoch, r.Tenure.Epoch, keyErr, r.Err)
		}
	}
	if len(renewed) > 0 {
		h.deps.Renewed(renewed)
	}
	return answered
}

// renewable lists the tenures of this node's presence and of every seat it has
// the lease of and has not let go. Among them are seats whose bought time is over: until
// their teardown is proven, their programs may run, and no other node may take them (H6).
func (h *Host) renewable() []commands.Tenure {
	h.mu.Lock()
	defer h.mu.Unlock()
	ts := make([]commands.Tenure, 0, len(h.held)+1)
	if t, _, has := h.presence.current(); has {
		ts = append(ts, t)
	}
	for _, handle := range h.handles() {
		if s := h.held[handle]; s.phase != letGo && !s.refused {
			ts = append(ts, s.tenure)
		}
	}
	return ts
}

// expiring calls fn for every tenure that ends by its holder's own clock, with
// the time it is still good for. Not among them are seats that were torn down,
// and undead ones: those are renewed for as long as the log lets them (H6). The
// caller holds h.mu.
func (h *Host) expiring(fn func(t commands.Tenure, left time.Duration)) {
	now := h.deps.Now()
	if t, left, has := h.presence.current(); has {
		fn(t, left)
	}
	for _, handle := range h.handles() {
		if s := h.held[handle]; !s.over && s.phase != undead && s.phase != letGo {
			fn(s.tenure, h.cfg.TTL-clock.HolderElapsed(s.good, now))
		}
	}
}

// untilExpiry is how long the first of this node's tenures is still good for: a
// heartbeat neither sleeps nor waits for an answer past it.
func (h *Host) untilExpiry() time.Duration {
	h.mu.Lock()
	defer h.mu.Unlock()
	first := h.cfg.TTL
	h.expiring(func(_ commands.Tenure, left time.Duration) { first = min(first, left) })
	return max(0, first)
}

// expire gives up what had no good renewal for a whole TTL (A3).
func (h *Host) expire(ctx context.Context) {
	var over []commands.Tenure
	h.mu.Lock()
	h.expiring(func(t commands.Tenure, left time.Duration) {
		if left <= 0 {
			over = append(over, t)
		}
	})
	h.mu.Unlock()
	for _, t := range over {
		h.lost(ctx, t, events.ReasonTTLGrace)
	}
}

// lost ends what this node does under a tenure that it has lost, or can no
// longer prove: a fenced release (H5).
func (h *Host) lost(ctx context.Context, t commands.Tenure, reason events.Reason) {
	if t.Lease.Kind == events.KindNode {
		if h.presence.lost(t) {
			h.log.Warn(logPresenceLost, keyEpoch, t.Epoch, keyReason, reason)
			h.Wake()
		}
		return
	}
	h.mu.Lock()
	s, ok := h.held[t.Lease.ID]
	ok = ok && s.tenure.Epoch == t.Epoch
	if ok && reason == events.ReasonRenewRefused {
		s.refused = true
	}
	mine := ok && !s.over
	if mine {
		s.over = true // admits nothing and fences everything from here on
		s.mode = component.Fenced
		s.nap.stopWaking()
		if s.phase != undead && s.phase != leaving {
			s.reason = reason
		}
	}
	h.mu.Unlock()
	if mine {
		h.unpaused.Broadcast()
		h.work.Go(func() { h.release(ctx, t.Lease.ID, t.Epoch, component.Fenced, reason) })
	}
}
