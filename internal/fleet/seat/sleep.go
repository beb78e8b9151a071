package seat

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/sagas"
)

// A seat without work sleeps (docs/design/leases.md). It is held, renewed and moved like any other, but the node has not taken
// its cursors over, and only its first parts are up. It wakes at most once in a tenure, and admits no turn before.

// sleepWatch finds the seats that may sleep; *sleep.Watch does.
type sleepWatch interface {
	// Idle returns the seats of these tenures that may sleep. It calls rouse, perhaps before it returns, when one of them gets
	// mail, until that seat's function is called.
	Idle(ctx context.Context, ts []commands.Tenure, rouse func(handle string)) (unwatch map[string]func())
	// Established records that a seat is established asleep.
	Established(ctx context.Context, t commands.Tenure) error
}

// nap is the state of a seat until it is awake. holdings.mu guards it, but for unwatch, which the seat's lock guards.
type nap struct {
	unwatch func()
	holds   sagas.Holds // that its inbox must begin with

	// Both are nil until the seat is roused.
	cancel context.CancelFunc
	tried  chan struct{} // closed once the seat is awake, or never will be
}

// stopWaking ends the waking of a seat, if there is any, so that a teardown soon gets the seat's lock.
func (n *nap) stopWaking() {
	if n != nil && n.cancel != nil {
		n.cancel()
	}
}

// lull lets those of the claimed seats sleep that may, and returns the others.
func (h *Host) lull(ctx context.Context, all []*acquisition) (awake []*acquisition) {
	if len(all) == 0 {
		return nil
	}

	h.mu.Lock()
	for _, a := range all { // first, so that whatever rouses a seat during the check is not missed
		h.held[a.handle].nap = &nap{}
	}
	h.mu.Unlock()

	idle := h.deps.Sleep.Idle(ctx, tenuresOf(all), h.Rouse)

	h.mu.Lock()
	defer h.mu.Unlock()
	for _, a := range all {
		s := h.held[a.handle]
		s.nap.unwatch, a.asleep = idle[a.handle]
		if !a.asleep {
			s.nap = nil
			awake = append(awake, a)
		}
	}

	return awake
}

// Asleep reports whether the seat is held here, and is not awake yet.
func (x *holdings) Asleep(handle string) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	s, ok := x.held[handle]

	return ok && s.phase == held && s.nap != nil
}

// Rouse begins to wake the seat if it sleeps here. It does not block.
func (h *Host) Rouse(handle string) { h.rouse(handle) }

// maxRoused is how many seats Awake wakes at once. Mail for another seat waits behind no more than these.
const maxRoused = 64

// Awake wakes those of the seats that sleep here, and waits until each is awake or is being released. It fails only if ctx
// ends before.
func (h *Host) Awake(ctx context.Context, handles ...string) error {
	for some := range slices.Chunk(handles, maxRoused) {
		var waking []<-chan struct{}
		for _, handle := range some {
			if tried := h.rouse(handle); tried != nil { //nolint:contextcheck // the waking outlives this caller
				waking = append(waking, tried)
			}
		}

		for _, tried := range waking {
			select {
			case <-tried:
			case <-ctx.Done():
				return fmt.Errorf("%w: a sleeping seat has not woken yet: %w", events.ErrUnavailable, context.Cause(ctx))
			}
		}
	}

	return nil
}

// rouse returns the channel nap.tried, or nil if the seat does not sleep here.
func (h *Host) rouse(handle string) (tried <-chan struct{}) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s, ok := h.held[handle]
	if !ok || s.nap == nil || (s.phase != acquiring && s.phase != held) {
		return nil
	}

	n := s.nap
	if n.tried == nil {
		var ctx context.Context
		ctx, n.cancel = context.WithCancel(h.life)
		n.tried = make(chan struct{})
		h.work.Go(func() { h.wakeUp(ctx, handle, s, n) })
	}

	return n.tried
}

// wakeUp finishes what the acquisition of a seat has left out. If that fails, it releases the seat as the acquisition would have.
func (h *Host) wakeUp(ctx context.Context, handle string, s *holding, n *nap) {
	lock := h.lock(handle)
	lock.Lock()
	defer lock.Unlock()
	defer n.cancel()

	h.mu.Lock()
	t, sleeps := s.tenure, s.runs() && s.nap == n
	h.mu.Unlock()

	var err error
	if sleeps {
		err = h.bringUpRest(ctx, s, t)
	}
	woke := sleeps && err == nil && h.admit(s)
	close(n.tried) // those who wait for the seat need not wait for the log

	switch {
	case woke:
		n.unwatch()
		h.log.Info(logWoke, keySeat, handle, keyEpoch, t.Epoch)
		_ = h.tellEstablished(ctx, t) // the heartbeats repeat it, and they notice if the tenure has ended
	case err != nil && ctx.Err() == nil: // otherwise a teardown is waiting for the lock
		h.noteFailure(t, err)
		h.teardown(context.WithoutCancel(ctx), handle, component.Fenced, events.ReasonAcquireFailed)
	}
}

// bringUpRest takes the cursors of a sleeping seat over, and then brings up its remaining parts (H1).
func (h *Host) bringUpRest(ctx context.Context, s *holding, t commands.Tenure) error {
	ctx, cancel := context.WithTimeout(retry.Patient(ctx), setUpTimeout)
	defer cancel()
	defer h.deps.Watchdog.Working("waking of seat "+t.Lease.ID, 2*setUpTimeout)() // it may send a batch for others too

	taken, err := h.awaitTakeover(ctx, t)
	if err != nil {
		return err
	}

	rest := component.Held{Tenure: t, Mailboxes: taken.Mailboxes, Established: s.established}
	up, err := h.bringUp(ctx, rest, h.deps.UpAsleep, len(h.deps.Parts))

	h.mu.Lock()
	defer h.mu.Unlock()
	s.up, s.unfit = up, outcomeOf(err) == OutcomeRefused

	return err
}

// awaitTakeover takes the cursors of a waking seat over. It retries while the event log does not answer, because an outage must
// cost no seat (A2), and a query can wake one at any time.
func (h *Host) awaitTakeover(ctx context.Context, t commands.Tenure) (commands.TakenOver, error) {
	for {
		taken, err := h.takeovers.Do(ctx, t)
		err = cmp.Or(err, taken.Err)
		if !unanswered(err) || !retry.Sleep(ctx, lookAgain) {
			return taken, err
		}
	}
}

// takeOverWaking is the batch of Host.takeovers.
func (h *Host) takeOverWaking(_ context.Context, ts []commands.Tenure) []commands.TakenOver {
	ctx, cancel := context.WithTimeout(retry.Patient(h.life), setUpTimeout)
	defer cancel()

	return h.deps.Takeover.TakeOverEach(ctx, ts) //nolint:contextcheck // not one seat's context, because others share the batch
}

// admit ends the nap of a seat whose parts are all up, and reports whether it did. The inbox first gets the holds that were
// taken meanwhile, so that a seat which has quiesced starts no turn.
func (x *holdings) admit(s *holding) bool {
	x.gating.Lock()
	defer x.gating.Unlock()

	x.mu.Lock()
	handle, taken := s.tenure.Lease.ID, s.nap.holds
	x.mu.Unlock()
	x.deps.Gates.Lift(handle, func(holds sagas.Holds) sagas.Holds {
		for _, name := range taken.Names() {
			holds = holds.Take(name)
		}

		return holds
	})

	x.mu.Lock()
	defer x.mu.Unlock()
	if !s.runs() {
		return false
	}
	s.nap = nil
	close(s.established)

	return true
}

// sleepGates are the node's Gates, and also keep the holds of seats that have no inbox yet.
type sleepGates struct{ *holdings }

// Quiesce implements handoff.Gates.
func (g sleepGates) Quiesce(ctx context.Context, handle, hold string) error {
	g.keep(handle, func(holds sagas.Holds) sagas.Holds { return holds.Take(hold) })
	return g.deps.Gates.Quiesce(ctx, handle, hold)
}

// Lift implements handoff.Gates.
func (g sleepGates) Lift(handle string, fn func(sagas.Holds) sagas.Holds) {
	g.keep(handle, fn)
	g.deps.Gates.Lift(handle, fn)
}

func (g sleepGates) keep(handle string, change func(sagas.Holds) sagas.Holds) {
	g.gating.Lock()
	defer g.gating.Unlock()
	g.mu.Lock()
	defer g.mu.Unlock()

	if s, ok := g.held[handle]; ok && s.nap != nil {
		s.nap.holds = change(s.nap.holds)
	}
}
