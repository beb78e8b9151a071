package seat

import (
	"context"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Move hands a seat that runs here to a node of the operator's choice and
// returns the saga's id and position. epoch is the tenure that the operator means;
// 0 means the one there is. Errors: refusals, and the log's.
func (h *Host) Move(ctx context.Context, handle string, epoch uint64, node, by string) (saga string, position uint64, err error) {
	if node == h.cfg.NodeID {
		return "", 0, errcode.New(errcode.AlreadyHere, "seat %q runs on node %q already", handle, node)
	}
	if epoch, err = h.take(handle, epoch); err != nil {
		return "", 0, err
	}
	defer h.finishMove(handle)
	sight, err := h.look(ctx)
	if err != nil {
		return "", 0, err
	}
	view := h.view(sight, h.lastPass.Load().earlier)
	view.Refusals = nil // what was missing on that node may be there by now; if not, the seat stays here
	targets := view.Targets()
	eligible, room := targets.Takes(handle, node)
	var to events.Incarnation
	for _, p := range sight.Presences {
		if p.Owner.NodeID() == node && h.live(p) {
			to = p.Owner
		}
	}
	switch {
	case !eligible || to == "":
		return "", 0, errcode.New(errcode.NotEligible, "node %q may not run seat %q now: it is not live, takes no seats, does not run the newest company document, or does not match the seat's placement", node, handle)
	case !room:
		return "", 0, errcode.New(errcode.NoRoom, "node %q has its share of the seats placed like %q and would give the surplus back; cordon or drain another node instead", node, handle)
	}
	s, err := h.handoffs.Request(ctx, handle, epoch, to, events.HandoffMove, by, anyTurn)
	return s.ID(), s.Last, err
}

// take begins an operator's move of a seat, and returns the epoch of its tenure.
func (h *Host) take(handle string, epoch uint64) (uint64, error) {
	if begun, ok := h.beginMove(handle, epoch); ok {
		return begun, nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	s, ok := h.held[handle]
	switch {
	case ok && epoch != 0 && s.tenure.Epoch != epoch:
		return 0, errcode.New(errcode.OtherTenure, "seat %q has changed hands: the command is for tenure %d, and node %q holds tenure %d; look at the seat and try again", handle, epoch, h.cfg.NodeID, s.tenure.Epoch)
	case ok && s.phase != undead:
		return 0, errcode.New(errcode.Moving, "seat %q is being moved, acquired or given back already", handle)
	}
	return 0, errcode.New(errcode.NotHeld, "seat %q does not run on node %q", handle, h.cfg.NodeID)
}

// GiveBack gives a seat that runs here back to the fleet for an operator, after the turn in flight.
// It returns once that has begun. Any node with room may take the seat, also this one. epoch is as in
// Move.
func (h *Host) GiveBack(ctx context.Context, handle string, epoch uint64) error {
	return h.giveBackFor(ctx, handle, epoch, events.ReasonOperator)
}

// GiveBackUnprepared is GiveBack for the node itself, which lacks what it needs to go on with the seat.
func (h *Host) GiveBackUnprepared(ctx context.Context, handle string) error {
	return h.giveBackFor(ctx, handle, 0, events.ReasonUnprepared)
}

func (h *Host) giveBackFor(ctx context.Context, handle string, epoch uint64, reason events.Reason) error {
	epoch, err := h.take(handle, epoch)
	if err != nil {
		return err
	}
	if commands.DryRuns(ctx) {
		h.endMove(handle)
		return commands.ErrDryRun
	}
	ctx = context.WithoutCancel(ctx)
	h.work.Go(func() {
		defer h.finishMove(handle)
		h.giveUp(ctx, handle, epoch, reason, anyTurn)
	})
	return nil
}
