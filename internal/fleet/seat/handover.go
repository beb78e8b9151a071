package seat

import (
	"context"
	"fmt"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
)

// ends carries out a handoff's steps on this node, be it the source or the target. It implements
// handoff.Host.
type ends struct{ *Host }

// Warm implements handoff.Host.
func (h ends) Warm(ctx context.Context, handle string) error {
	for _, p := range h.deps.Parts {
		if err := recovered(p.Name(), func() error { return p.Warm(ctx, handle) }); err != nil {
			return err
		}
	}
	return nil
}

// Claim implements handoff.Host.
func (h ends) Claim(ctx context.Context, handle, saga string, free *aggregates.Lease) error {
	return h.acquire(ctx, wanted{handle: handle, saga: saga, seen: free})
}

// Flush implements handoff.Host.
func (h ends) Flush(ctx context.Context, handle string, epoch uint64, reason events.Reason) bool {
	lock := h.lock(handle)
	lock.Lock()
	defer lock.Unlock()
	h.mu.Lock()
	s, ok := h.held[handle]
	if !ok || s.tenure.Epoch != epoch || s.over || s.phase == undead || s.phase == letGo {
		h.mu.Unlock()
		return false
	}
	if s.phase == flushed {
		h.mu.Unlock()
		return true
	}
	s.leave(component.Voluntary, reason)
	up := s.up
	h.mu.Unlock()
	return h.partsDown(ctx, handle, up, component.Voluntary, reason, flushed)
}

// HandOver implements handoff.Host.
func (h ends) HandOver(handle string, epoch uint64, release func() error) error {
	lock := h.lock(handle)
	lock.Lock()
	defer lock.Unlock()
	h.mu.Lock()
	s, ok := h.held[handle]
	ready := ok && s.tenure.Epoch == epoch && s.phase == flushed
	h.mu.Unlock()
	if !ready {
		return nil
	}
	if err := release(); err != nil {
		return fmt.Errorf("hand %s over: %w", handle, err)
	}
	h.gone(handle)
	return nil
}

// Has implements handoff.Host.
func (h ends) Has(handle string, epoch uint64) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	s, ok := h.held[handle]
	return ok && s.tenure.Epoch == epoch
}

// GiveUp implements handoff.Host.
func (h ends) GiveUp(ctx context.Context, handle string, epoch uint64, reason events.Reason) {
	h.release(ctx, handle, epoch, component.Voluntary, reason)
}

// Lapsed implements handoff.Host.
func (h ends) Lapsed(ctx context.Context, process events.Incarnation) bool {
	l, err := h.deps.Leases.Lease(ctx, events.NodeLease(process.NodeID()))
	return err == nil && !h.live(Presence{Last: l.Last})
}

// Over implements handoff.Host: a drain looks again at the seats that are left.
func (h ends) Over() { poke(h.freed) }

// Unfit implements handoff.Host.
//
// A view falls behind for a moment with every batch it reads, and the node behind the view with every
// revision. So either counts only if it was so in the last pass, too.
func (h ends) Unfit(handle string) events.DeclineReason {
	_, present := h.Presence()
	switch {
	case h.presence.closed():
		return events.DeclineDraining
	case h.gated.Load() != nil || !present:
		return events.DeclineGated
	case h.stuck(handle):
		return events.DeclineUnproven
	}
	offer, err := h.deps.Fleet.Offer(handle)
	switch {
	case err != nil || lag{offer.Behind, offer.Unread}.persists(h.lastPass.Load().lag):
		return events.DeclineBehind
	case !offer.Listed || !offer.Seat.Fits(h.ownNode()):
		return events.DeclineReplaced
	case !h.gateOpen():
		return events.DeclineGated
	}
	return ""
}
