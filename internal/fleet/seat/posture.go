package seat

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
)

// SetPosture sets what the presence says about a revision that failed to apply;
// "" if none did. A withdrawn node starts no turn and claims nothing, and its
// next pass releases all its seats fenced (H5, P8). SetPosture does not block.
func (h *Host) SetPosture(posture string, withdrawn bool) {
	p := h.presence
	p.mu.Lock()
	changed := p.posture != posture
	p.posture, p.owed = posture, p.owed || changed
	h.withdrawn.Store(withdrawn)
	p.withdrawn = withdrawn
	p.mu.Unlock()
	if changed {
		h.handoffs.Reconsider()
		h.Wake()
	}
}

// shed begins to release every seat that is not on its way out already. Each pass of
// a withdrawn node calls it, since a seat may have been coming up during the last.
func (h *Host) shed(ctx context.Context) {
	ctx = context.WithoutCancel(ctx)
	h.mu.Lock()
	defer h.mu.Unlock()
	for handle, s := range h.held {
		if epoch := s.tenure.Epoch; s.phase == held {
			h.work.Go(func() { h.release(ctx, handle, epoch, component.Fenced, events.ReasonPosture) })
		}
	}
}

// PeerRevision returns the newest revision of the company that another node had
// applied at the last pass. Nodes that are not known to be live do not count.
func (h *Host) PeerRevision() (revision uint64) {
	for _, p := range h.presences.Load().all {
		if p.Facts.CompanyRevision <= revision || p.Ended { // as for most, which spares reading the clock
			continue
		}
		age, known := h.deps.LogClock.UnseenFor(p.Last)
		if p.Owner.NodeID() != h.cfg.NodeID && events.Judge(h.cfg.TTL, age, known) == events.Live {
			revision = p.Facts.CompanyRevision
		}
	}
	return revision
}
