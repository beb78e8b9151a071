package handoff

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/sagas"
)

// What bounds how many seats of this node are dark at once.
const (
	// maxDark: a seat is dark for half a dozen writes, one after the other, which
	// queue behind those of every other seat that is dark. Ten at once were each
	// dark for ten times as long as two at once, and were done no sooner: a node
	// and its peers have one log to wait for.
	maxDark = 2
	// busyAfter is how long a seat with a turn in flight, which is not dark yet,
	// keeps its place from others.
	busyAfter = 100 * time.Millisecond
)

// errNoPlace: maxDark seats are dark already.
var errNoPlace = errors.New("others are dark")

// errTargetGone: the target left or died.
var errTargetGone = errors.New("the target has left")

// quiesce holds the inbox and waits for the turn in flight, as long as the handoff allows. It
// returns errNoPlace when it must wait for another seat, and errTargetGone when the caller must
// abandon the handoff.
//
// A fold that lags may ask for this when the seat is here again under another tenure. It must not
// hold that tenure's inbox: nothing would ever lift the hold.
func (r *Runner) quiesce(ctx context.Context, s sagas.Handoff, e sagas.Quiesce) error {
	if !r.Host.Has(s.Handle, e.Epoch) {
		return nil
	}
	if !r.darken(s.Handle) {
		return errNoPlace
	}
	ctx, cancel := context.WithTimeout(ctx, s.Patience.Quiesce.Duration())
	defer cancel()
	busy := time.AfterFunc(busyAfter, func() { r.giveWay(s.Handle) })
	err := r.Gates.Quiesce(ctx, s.Handle, e.Hold)
	busy.Stop()
	if err != nil {
		r.giveWay(s.Handle)
		return err // any node may end the handoff now, which lifts the hold
	}
	if !r.Host.Has(s.Handle, e.Epoch) { // the tenure ended meanwhile, perhaps before the hold was taken
		r.Gates.Lift(s.Handle, func(holds sagas.Holds) sagas.Holds { return holds.Lift(e.Hold) })
		r.giveWay(s.Handle)
		return nil
	}
	if r.targetGone(s) || r.targetLapsed(ctx, s) { // while the turn went on
		r.giveWay(s.Handle)
		return errTargetGone
	}
	return r.step(ctx, s.Handle, sagas.MarkQuiesced{Saga: e.Saga, By: r.Self})
}

// targetLapsed reports whether the target has died since it was ready. No event says that, so targetLapsed reads
// the target's presence, but only after a TTL: before, it cannot have lapsed.
func (r *Runner) targetLapsed(ctx context.Context, s sagas.Handoff) bool {
	waited, known := r.Unseen(s.Last)
	return known && waited > r.TTL && r.Host.Lapsed(ctx, s.To)
}

// darken takes a place for the seat, and says whether there was one. A handoff that has ended takes none:
// its end, which gives the place back, has been read already.
func (r *Runner) darken(handle string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.folds[handle].state.Open() {
		return false
	}
	if !r.dark[handle] && len(r.dark) >= maxDark {
		r.queued[handle] = true
		return false
	}
	delete(r.queued, handle)
	r.dark[handle] = true
	return true
}

// giveWay gives the seat's place to others.
func (r *Runner) giveWay(handle string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.folds[handle] != nil {
		r.lit(handle)
	}
}

// lit removes the seat from those that are dark or wait to be, and lets as many of the waiting
// seats try again as there are places. The caller holds r.mu.
func (r *Runner) lit(handle string) {
	delete(r.dark, handle)
	delete(r.queued, handle)
	free := maxDark - len(r.dark)
	for next := range r.queued {
		if free <= 0 {
			return
		}
		delete(r.queued, next)
		free--
		r.kick(next, r.folds[next])
	}
}
