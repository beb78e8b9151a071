package seat

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// A quick tenure names a pulse of its node, and acts only while that very pulse is fresh. It waits while the pulse is stale,
// because a renewal that is stored proves that nobody has revoked the pulse meanwhile. It ends with the pulse
// (docs/design/leases.md).

// prunePulsesEvery is how often a node deletes its renewals, but for those of the last such interval.
const prunePulsesEvery = 30 * time.Second

// PulseLog is what pulses need of the event log besides Leases; broker.Pulses has it.
type PulseLog interface {
	// Follow hands over the newest events of all pulses, and then each new one, until ctx ends or the log fails.
	Follow(ctx context.Context, fn func(events.Recorded)) error
	// Prune deletes the renewals of a pulse below a position.
	Prune(ctx context.Context, pulse events.Lease, below uint64) error
	// Expect says that the log should answer within that time. A server that stays silent until answered is called is left.
	Expect(within time.Duration) (answered func())
}

// pulse is this node's pulse. Guarded by holdings.mu.
type pulse struct {
	tenure commands.Tenure // zero while the node has none
	pace
	giveUp func() // ends the newest renewal, if that is still under way; may be nil
	needed bool   // the company has quick seats
	lost   bool   // peers may count this node out until it claims the next pulse
}

// paused reports whether the seat has to wait for the pulse. The caller holds x.mu.
func (x *holdings) paused(s *holding) bool { return s.tenure.Pulse != 0 && x.freshFor(s) <= 0 }

// freshFor returns how much longer the pulse of a quick seat is fresh. The caller holds x.mu.
func (x *holdings) freshFor(s *holding) time.Duration {
	if s.tenure.Pulse != x.pulse.tenure.Epoch {
		return 0
	}
	return x.pulse.left(x.deps.Now())
}

// Fresh returns how long the seat may act without a further renewal of the pulse. quick is false unless this node has a
// quick tenure of it.
func (x *holdings) Fresh(handle string) (left time.Duration, quick bool) {
	x.mu.Lock()
	defer x.mu.Unlock()
	s, ok := x.held[handle]
	if !ok || s.over || s.tenure.Pulse == 0 {
		return 0, false
	}
	return x.freshFor(s), true
}

// pulseFor returns the pulse that a new tenure of the seat names. Without one the tenure is patient, which is safe for every seat.
func (x *holdings) pulseFor(handle string) uint64 {
	if x.deps.Pulses == nil || !x.deps.Quick(handle) {
		return 0
	}
	x.mu.Lock()
	defer x.mu.Unlock()

	return x.pulse.tenure.Epoch
}

// quickTenures lists the quick tenures that are not given up yet. The caller holds x.mu.
func (x *holdings) quickTenures() (ts []commands.Tenure) {
	for _, s := range x.held {
		if s.tenure.Pulse != 0 && s.phase != letGo {
			ts = append(ts, s.tenure)
		}
	}
	return ts
}

// ensurePulse claims a pulse if the node needs one and has none. It returns false if that is to be tried again.
func (w *sweeper) ensurePulse(ctx context.Context, seats []placement.Seat) bool {
	if w.deps.Pulses == nil || w.deps.Leases.Level() < level.Seven {
		return true
	}
	needed := slices.ContainsFunc(seats, func(s placement.Seat) bool { return w.deps.Quick(s.Handle) })

	c := w.cfg.claim(w.EndOf)
	sent := w.deps.Now()
	w.mu.Lock()
	w.pulse.needed = needed
	due := w.pulse.tenure.Epoch == 0 && (needed || w.pulse.lost)
	c.TTL = w.pulse.wanted(w.cfg.Heartbeat())
	w.mu.Unlock()
	if !due {
		return true
	}

	ctx, cancel := context.WithTimeout(ctx, claimTimeout)
	defer cancel()
	t, err := w.deps.Leases.Claim(ctx, events.PulseLease(w.cfg.NodeID), c, w.deps.LogClock.UnseenFor)
	if err != nil {
		if !errors.As(err, new(*aggregates.HeldError)) { // one of a predecessor, or of a claim without an answer, soon lapses
			w.log.Warn(logSweepFailed, "what", "claim the pulse", keyErr, err)
		}
		w.mu.Lock()
		defer w.mu.Unlock()
		w.pulse.lost = true // the claim may be stored, and then be revoked

		return false
	}

	w.mu.Lock()
	w.pulse.tenure, w.pulse.lost = t, false
	w.pulse.claimed(sent, w.deps.Now(), c.TTL)
	w.mu.Unlock()
	w.work.Go(func() { w.keepPulse(w.life) }) // the pulse outlasts the sweeps

	return true
}

// keepPulse renews the pulse and watches those of the peers, until the pulse is lost or not needed, or ctx ends.
func (h *Host) keepPulse(ctx context.Context) {
	var beside sync.WaitGroup
	defer beside.Wait()
	running, stop := context.WithCancel(ctx)
	defer stop()
	beside.Go(func() { (&pulseWatch{Host: h}).run(running) })
	beside.Go(func() { h.prunePulse(running) })

	duty := h.deps.Watchdog.Watch("pulse")
	defer duty.Done()
	for pause := events.PulseTTL / beatsPerPulse; retry.Sleep(ctx, pause) && h.needsPulse(); {
		duty.Waits(h.cfg.TTL)
		var lost error
		if pause, lost = h.renewPulse(ctx); lost != nil {
			h.log.Warn(logPulseLost, keyErr, lost, "do", "nothing, unless it happens often: then find out why this node stalls or cannot reach the event log")
			h.endPulse(ctx, true)
			return
		}
	}
	h.endPulse(ctx, false)
}

func (h *Host) needsPulse() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.pulse.needed || len(h.quickTenures()) > 0
}

// renewPulse returns when the next renewal is due, or why the pulse is lost. The log may stay silent for the fleet's TTL.
func (h *Host) renewPulse(ctx context.Context) (pause time.Duration, lost error) {
	sent := h.deps.Now()
	h.mu.Lock()
	t := h.pulse.tenure
	t.TTL = h.pulse.next(sent, h.cfg.Heartbeat())
	patience := h.cfg.TTL - clock.HolderElapsed(h.pulse.proved, sent)
	round, cancel := context.WithTimeout(ctx, max(patience, t.TTL))
	defer cancel()
	h.pulse.giveUp = cancel
	h.mu.Unlock()

	answered := h.deps.Pulses.Expect(t.TTL / tripsPerPulse)
	r := h.deps.Leases.Renew(round, []commands.Tenure{t})[0]
	answered()

	switch {
	case r.Err == nil:
		h.pulseRenewed(r.Tenure, sent)
		return t.TTL/beatsPerPulse - clock.HolderElapsed(sent, h.deps.Now()), nil
	case r.Refused() || errors.Is(round.Err(), context.DeadlineExceeded) || patience <= 0:
		return 0, r.Err
	}

	return passAgain / 2, nil
}

// overhear takes in an event of this node's pulse. If that is a renewal whose answer stays away, the next one is written over it.
// To settle it would take a read, and after an election reads come back later than the writes of the peers do.
func (h *Host) overhear(heard aggregates.Lease) {
	h.mu.Lock()
	defer h.mu.Unlock()
	p := &h.pulse
	ours := heard.Status == aggregates.LeaseHeld && heard.Epoch == p.tenure.Epoch
	if ours && heard.Last > p.tenure.Last && p.giveUp != nil {
		p.tenure.Last = heard.Last
		time.AfterFunc(p.ttl/tripsPerPulse, p.giveUp)
	}
}

// pulseRenewed takes in a renewal that was stored, and lets all go on that has waited for it.
func (h *Host) pulseRenewed(t commands.Tenure, sent clock.Instant) {
	h.mu.Lock()
	now := h.deps.Now()
	stale := -h.pulse.left(now)
	h.pulse.tenure = t
	h.pulse.stored(sent, now, t.TTL)
	fresh := h.pulse.left(now) > 0
	var waited []string
	if stale >= 0 && fresh {
		for _, quick := range h.quickTenures() {
			waited = append(waited, quick.Lease.ID)
		}
	}
	h.mu.Unlock()

	h.unpaused.Broadcast()
	h.deps.Pulsed()
	if len(waited) > 0 {
		h.log.Warn(logPulseLate, "seats", len(waited), "paused_for", stale.Round(time.Millisecond), "do", "nothing, unless it happens often: then look at the machine's load, disk and network")
		h.deps.Renewed(waited)
	}
}

// endPulse gives the pulse up, and with it every quick tenure. It releases the pulse only if there is none: a revocation of the
// next pulse would free such a seat, perhaps before this one's TTL is over. A pulse that is not released is revoked.
func (h *Host) endPulse(ctx context.Context, lost bool) {
	h.mu.Lock()
	t := h.pulse.tenure
	quick := h.quickTenures()
	h.pulse.tenure = commands.Tenure{}
	h.mu.Unlock()

	for _, seat := range quick {
		h.lost(ctx, seat, events.ReasonPulseLost)
	}
	released := false
	if !lost && len(quick) == 0 {
		releasing, cancel := context.WithTimeout(context.WithoutCancel(ctx), events.PulseTTL)
		defer cancel()
		released = h.deps.Leases.Release(releasing, t, events.ReasonDrain, "") == nil
	}

	h.mu.Lock()
	h.pulse.lost = !released
	h.mu.Unlock()
	poke(h.regain)
}

// prunePulse keeps the renewals from piling up between the ticks of the retention. It never deletes the newest.
func (h *Host) prunePulse(ctx context.Context) {
	var below uint64
	for retry.Sleep(ctx, prunePulsesEvery) {
		if below > 0 {
			_ = h.deps.Pulses.Prune(ctx, events.PulseLease(h.cfg.NodeID), below) // the next one makes up for it
		}
		h.mu.Lock()
		below = h.pulse.tenure.Last
		h.mu.Unlock()
	}
}

// matchFailover releases seats whose tenure is quick although their role is patient, or the reverse, as after an upgrade.
// The next pass claims them again.
func (w *sweeper) matchFailover(ctx context.Context, view placement.View) {
	if w.deps.Pulses == nil || view.Behind || view.Draining {
		return
	}

	left := view.Limits.Release
	for _, handle := range view.Held {
		pulse := w.pulseFor(handle)
		w.mu.Lock()
		s, ok := w.held[handle]
		differs := ok && s.tenure.Pulse != pulse
		w.mu.Unlock()
		if left > 0 && differs && w.moveOrRelease(context.WithoutCancel(ctx), handle, "", &farewell{plain: events.ReasonFailover, patience: anyTurn}) {
			left--
		}
	}
}
