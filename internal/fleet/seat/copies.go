package seat

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// CopyReport is the state of a node's copies of the log.
type CopyReport struct {
	Estate  string // state of its copy of the estate; "" if it keeps none
	Lagging int    // other copies that are not current
	// Unserviceable: it has no sound copy of the estate, and cannot tell who has (C4).
	Unserviceable bool
}

// checkCopies puts the state of the node's copies into its presence. An unserviceable node releases each seat when
// it is idle, without a handoff: it cannot see who has room (P8).
func (w *sweeper) checkCopies(ctx context.Context) {
	if w.deps.Copies == nil {
		return
	}
	now, p := w.deps.Copies(), w.presence
	// A copy is behind for a moment with every batch, which is not worth an event.
	now.Lagging, w.lagging = min(now.Lagging, w.lagging), now.Lagging
	p.mu.Lock()
	before := p.copies
	p.copies, p.owed = now, p.owed || now != before
	p.mu.Unlock()
	if !now.Unserviceable {
		return
	}
	held := w.Held()
	if !before.Unserviceable {
		w.handoffs.Reconsider()
		w.log.Error("seats_shed_unserviceable", "seats", len(held), "do", "restore this node's view of FLEET or its copy of the estate; it then takes seats again")
	}
	for _, handle := range held {
		w.moveOrRelease(context.WithoutCancel(ctx), handle, "", &farewell{plain: events.ReasonUnserviceable, patience: anyTurn})
	}
}
