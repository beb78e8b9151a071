package seat

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/sagas"
)

// How long a seat that is to leave waits for its turn in flight (H4). Then it stays here.
const (
	// anyTurn is as long as a company lets a turn take.
	anyTurn = 24 * time.Hour
	// shortTurn applies when a seat leaves only to even out the nodes' shares. The next pass tries again.
	shortTurn = 30 * time.Second
)

// farewell is why seats leave this node, and how long their turns may hold that up.
type farewell struct {
	by       string
	saga     events.HandoffReason // of a seat that a node has room for
	plain    events.Reason        // of any other
	patience time.Duration

	offered sync.Map // handles of the seats that another node was asked to take
}

// moveOrRelease begins to hand the seat to that process. If to is "", or the handoff cannot begin or came to
// nothing before, it releases the seat for any node to claim. It returns at once, and does nothing if the
// seat is being moved already, or is not held: begun is false then.
func (h *Host) moveOrRelease(ctx context.Context, handle string, to events.Incarnation, f *farewell) (begun bool) {
	epoch, begun := h.beginMove(handle, 0)
	if !begun {
		return false
	}
	h.work.Go(func() {
		if _, before := f.offered.Load(handle); to != "" && !before {
			_, err := h.handoffs.Request(ctx, handle, epoch, to, f.saga, f.by, f.patience)
			if unanswered(err) { // a silent log costs no seat (A2); it may have stored the request
				h.log.Warn(logHandoffSilence, keySeat, handle, "to", to, keyErr, err)
				h.endMove(handle) // a drain that was woken would ask again without a pause
				return
			}
			if errors.As(err, new(*sagas.OpenError)) { // this node may not know that handoff yet, and must not release its seat
				h.endMove(handle)
				return
			}
			f.offered.Store(handle, true)
			if err == nil {
				h.finishMove(handle)
				return
			}
			h.log.Warn(logHandoffRefused, keySeat, handle, "to", to, keyErr, err)
		}
		h.giveUp(ctx, handle, epoch, f.plain, f.patience)
		h.finishMove(handle)
	})
	return true
}

// finishMove ends a move, and wakes a drain. A drain skips a seat that is moving, so it must look again.
func (h *Host) finishMove(handle string) {
	h.endMove(handle)
	poke(h.freed)
}

// unanswered reports whether err leaves the request undecided, so that it may succeed if it is sent again.
func unanswered(err error) bool {
	return errors.Is(err, events.ErrUnavailable) || errors.Is(err, events.ErrUnknown) || errors.Is(err, events.ErrBusy)
}

// giveUp releases the seat after its turn in flight, and lets no other begin. The seat stays here if the turn
// outlasts patience, ctx or the host, or if the company has put the seat back here meanwhile.
func (h *Host) giveUp(ctx context.Context, handle string, epoch uint64, reason events.Reason, patience time.Duration) {
	waiting, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	defer context.AfterFunc(h.life, cancel)() //nolint:contextcheck // the host ends it too
	hold := sagas.HoldRelease(epoch)
	gates := sleepGates{h.holdings}
	if gates.Quiesce(waiting, handle, hold) == nil && !h.wantedAgain(handle, reason) {
		if _, ok := h.startLeaving(handle, epoch, reason); ok {
			// A teardown that began is finished within its own bounds, even if ctx ends.
			h.release(context.WithoutCancel(ctx), handle, epoch, component.Voluntary, reason)
			return
		}
	}
	gates.Lift(handle, func(holds sagas.Holds) sagas.Holds { return holds.Lift(hold) })
}

// wantedAgain reports whether a later revision of the company puts back a seat that an earlier one made leave. It
// returns false on a draining node.
func (h *Host) wantedAgain(handle string, reason events.Reason) bool {
	if reason == events.ReasonUnserviceable { // it may have recovered during the turn
		f := h.presence.facts()
		return !f.Withdrawn && !f.Draining
	}
	if reason != events.ReasonRoleGone && reason != events.ReasonMoved {
		return false
	}
	offer, err := h.deps.Fleet.Offer(handle)
	return err == nil && offer.Listed && offer.Seat.Fits(h.ownNode()) && !h.presence.facts().Draining
}

// beginMove marks the seat as being moved and returns the epoch of its tenure. It returns false if the
// seat does not run here or is being moved already. epoch 0 means the present tenure.
func (h *Host) beginMove(handle string, epoch uint64) (uint64, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, open := h.handoffs.Open(handle) // under mu: a move opens its handoff before it clears moving, so one of the two shows
	s, ok := h.held[handle]
	if !ok || open || s.phase != held || s.over || s.moving || epoch != 0 && epoch != s.tenure.Epoch {
		return 0, false
	}
	s.moving = true
	return s.tenure.Epoch, true
}

// targets returns a function that chooses the process to hand a seat to, "" if no node has room.
func (h *Host) targets(s Sight, view placement.View) func(handle string) events.Incarnation {
	chosen, promised := view.Targets(), map[string]string{}
	return func(handle string) events.Incarnation {
		node, asked := promised[handle]
		if !asked { // asked again it would promise the room of another seat
			node = chosen.For(handle)
			promised[handle] = node
		}
		for _, p := range s.Presences {
			if node != "" && p.Owner.NodeID() == node && h.live(p) {
				return p.Owner
			}
		}
		return ""
	}
}
