package seat

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/clock"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// teardownTimeout bounds one attempt to take a seat's parts down. The parts'
// own bounds are shorter.
const teardownTimeout = time.Minute

// reportTimeout bounds a report for people.
const reportTimeout = 30 * time.Second

// maxWhy bounds what the log is told of a teardown that fails, in bytes.
const maxWhy = 1 << 10

// alarmBeats is how many heartbeats lie between two alarms of an undead seat.
const alarmBeats = 20

// release tears down what this node has of the seat at that epoch and gives the
// lease back. It waits for an acquisition under way. By then the tenure may be
// over and the seat here again under another: that one is left alone.
func (h *Host) release(ctx context.Context, handle string, epoch uint64, mode component.Mode, reason events.Reason) {
	lock := h.lock(handle)
	lock.Lock()
	defer lock.Unlock()
	h.mu.Lock()
	s, ok := h.held[handle]
	meant := ok && s.tenure.Epoch == epoch
	h.mu.Unlock()
	if meant {
		h.teardown(ctx, handle, mode, reason)
	}
}

// teardown is release under the seat's lock: leaving → letGo → gone, or undead
// where a part cannot be proven down (H6). A seat already leaving keeps its
// first reason.
func (h *Host) teardown(ctx context.Context, handle string, mode component.Mode, reason events.Reason) {
	h.mu.Lock()
	s, ok := h.held[handle]
	if !ok {
		h.mu.Unlock()
		return
	}
	if s.phase == acquiring || s.phase == held {
		s.leave(mode, reason)
	}
	up, going := s.up, s.phase != letGo
	mode, reason = s.mode, s.reason
	if mode == component.Voluntary && h.expired(s) {
		mode = component.Fenced // what was a wish is a loss by now
	}
	h.mu.Unlock()
	if going && !h.partsDown(ctx, handle, up, mode, reason, letGo) {
		return
	}
	h.sendRelease(ctx, handle)
}

// partsDown takes the parts down and says whether that is proven; if so, the
// seat is in the phase that follows.
func (h *Host) partsDown(ctx context.Context, handle string, up int, mode component.Mode, reason events.Reason, then phase) bool {
	ctx, cancel := context.WithTimeout(ctx, teardownTimeout)
	defer cancel()
	h.unpaused.Broadcast()
	defer h.unpaused.Broadcast()
	done := h.deps.Watchdog.Working("teardown of seat "+handle, teardownTimeout)
	left, err := h.takeDown(ctx, handle, up, mode)
	done()
	h.mu.Lock()
	s := h.held[handle]
	s.up = left
	epoch, was := s.tenure.Epoch, s.phase
	if err != nil {
		if s.phase != undead {
			s.enter(undead)
			s.unproven, s.beats = h.deps.Now(), 0
		}
		s.attempts, s.why = s.attempts+1, err
	} else {
		s.enter(then) // from here on the fence is closed, even if the release fails
	}
	since, t := s.unproven, s.tenure
	h.mu.Unlock()
	switch {
	case err != nil && was != undead:
		h.log.Error(logUnproven, keySeat, handle, keyEpoch, epoch, keyErr, err,
			"do", "nothing yet: the teardown is tried again at every heartbeat")
		why := shorten.Bytes(err.Error(), maxWhy, "")
		h.tell(ctx, t, func(ctx context.Context, t commands.Tenure) error {
			return h.deps.Reporter.Unproven(ctx, t, why)
		})
	case err == nil && was == undead:
		h.log.Info(logRecovered, keySeat, handle, keyEpoch, epoch, "after", clock.HolderElapsed(since, h.deps.Now()))
		h.tell(ctx, t, h.deps.Reporter.Proven)
	}
	if err == nil {
		h.log.Info(logDetached, keySeat, handle, keyEpoch, epoch, keyReason, reason)
		if reason == events.ReasonRoleGone {
			h.log.Info(logRoleGone, keySeat, handle, keyEpoch, epoch)
		}
	}
	return err == nil
}

// tell reports for people; a report that does not arrive changes nothing.
func (h *Host) tell(ctx context.Context, t commands.Tenure, report func(context.Context, commands.Tenure) error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), reportTimeout)
	defer cancel()
	if err := report(ctx, t); err != nil {
		h.log.Debug(logReportFailed, keySeat, t.Lease.ID, keyEpoch, t.Epoch, keyErr, err)
	}
}

// sendRelease gives the lease back. While that is not answered the seat stays
// letGo and is tried again at the next heartbeat; it is no longer renewed, so
// at worst it lapses.
func (h *Host) sendRelease(ctx context.Context, handle string) {
	h.mu.Lock()
	s := h.held[handle]
	t, reason, why, unfit := s.tenure, s.reason, "", s.unfit
	if s.failed != nil {
		why = events.Shorten(s.failed.Error(), maxWhy)
	}
	h.mu.Unlock()
	var err error
	if unfit && reason == events.ReasonAcquireFailed {
		h.refusals.own(t)
		err = h.deps.Leases.Refuse(ctx, t, why)
	} else {
		err = h.deps.Leases.Release(ctx, t, reason, why)
	}
	var ended *aggregates.EndedError
	if err != nil && !errors.As(err, &ended) {
		h.log.Warn(logReleaseUnknown, keySeat, handle, keyEpoch, t.Epoch, keyErr, err)
		return
	}
	h.gone(handle)
}

// gone forgets a seat whose lease is given back.
func (h *Host) gone(handle string) {
	h.mu.Lock()
	s := h.held[handle]
	s.enter(absent)
	again := s.reason == events.ReasonPulseLost || s.reason == events.ReasonFailover
	nap := s.nap
	delete(h.held, handle)
	h.mu.Unlock()
	if nap != nil {
		nap.unwatch()
	}
	poke(h.freed)
	if again {
		poke(h.regain)
	}
}

// retry takes up teardowns, releases and reports of established seats that did not succeed (H6). Each
// runs on its own, so that a part that hangs holds up no heartbeat.
func (h *Host) retry(ctx context.Context) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for handle, s := range h.held {
		untold := s.runs() && s.untold
		if !untold && s.phase != undead && s.phase != letGo {
			continue
		}
		if s.phase == undead {
			if s.beats++; s.beats%alarmBeats == 0 {
				h.log.Error(logStillUnproven, keySeat, handle, keyEpoch, s.tenure.Epoch,
					"unproven_seconds", int(clock.HolderElapsed(s.unproven, h.deps.Now()).Seconds()), "attempts", s.attempts,
					keyErr, s.why, "do", "end by hand what err names; where it names nothing, restart this node when its other seats can move")
			}
		}
		lock := h.lock(handle)
		if !lock.TryLock() {
			continue // the attempt before still runs
		}
		reason, t := s.reason, s.tenure
		h.work.Go(func() {
			defer lock.Unlock()
			if untold {
				_ = h.tellEstablished(ctx, t) // if the tenure has ended, its renewal reports that too
				return
			}
			h.teardown(ctx, handle, component.Fenced, reason)
		})
	}
}
