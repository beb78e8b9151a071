package seat

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// claimTimeout bounds a claim, which goes on when the node is told to stop: cut
// short it would leave a lease that is not given back before it lapses (L4).
const claimTimeout = 30 * time.Second

// setUpTimeout bounds how long the claimed seats of a batch may take to be taken
// over, and then each of them to be brought up. The watchdog ends a process in which
// a part outlives its context.
const setUpTimeout = time.Minute

// errNotWon: this attempt failed, and has been logged. The seat is or was on this node, the node
// is leaving, or the seat could not be established.
var errNotWon = errors.New("not won")

// maxSetUps bounds how many claimed seats of one pass are brought up at once.
const maxSetUps = 16

// wanted is a seat to acquire.
type wanted struct {
	handle string
	saga   string // the handoff that reserved the seat for this node, or nothing
	// seen is the lease as the log was last seen to have it, where that is known to
	// be free.
	seen *aggregates.Lease
	// maySleep is false where it is known beforehand that the seat must be taken over at once.
	maySleep bool
}

// acquisition is a seat on its way. It has the seat's lock until it has ended.
type acquisition struct {
	wanted
	lock   seatLock
	tenure commands.Tenure
	boxes  commands.Mailboxes // nil if the seat sleeps
	asleep bool
	setUp  func()        // lets the next seat of its batch come up; may be called again
	err    error         // constant once the acquisition has ended
	ended  chan struct{} // closed then
}

// over says whether the acquisition has ended.
func (a *acquisition) over() bool {
	select {
	case <-a.ended:
		return true
	default:
		return false
	}
}

// acquire is acquireEach for one seat. It returns once the seat is established or has failed.
func (h *Host) acquire(ctx context.Context, w wanted) error {
	a := h.acquireEach(ctx, []wanted{w}, func() {})[0]
	<-a.ended
	return a.err
}

// acquireEach claims the seats, takes their cursors over, and begins to bring their parts
// up, in order (H1). Claims and takeovers are written for all seats together, but each seat
// is won or not by itself, and one that fails costs the others nothing but time. turned
// is called after each step, so that the watchdog sees progress.
//
// A seat that fails after its claim is given back and ends with errNotWon, or *OlderError
// when a node of an older build is there (V1). Errors of the claim itself are the
// caller's to judge: *aggregates.HeldError says whose seat it is, events.ErrUnknown that
// the claim may be stored, which a later pass finds in this incarnation's name and gives
// back (L4).
func (h *Host) acquireEach(ctx context.Context, want []wanted, turned func()) []*acquisition {
	all, began := make([]*acquisition, len(want)), time.Now()
	for i, w := range want {
		all[i] = h.begin(w)
	}
	h.claimEach(ctx, going(all), began)
	turned()
	won := going(all)
	h.takeOverEach(ctx, won)
	turned()
	h.work.Go(func() {
		if discard := h.preload(ctx, going(won)); discard != nil {
			defer discard()
		}

		var work sync.WaitGroup
		slots := make(chan struct{}, maxSetUps)
		for _, a := range awakeFirst(won) {
			slots <- struct{}{}
			a.setUp = sync.OnceFunc(func() { <-slots })
			work.Go(func() {
				defer a.setUp()
				h.establish(ctx, a, began)
				a.end(a.err)
			})
		}
		work.Wait()
	})
	return all
}

// awakeFirst puts the seats that have work before those that sleep.
func awakeFirst(all []*acquisition) []*acquisition {
	awake := slices.DeleteFunc(slices.Clone(all), func(a *acquisition) bool { return a.asleep })
	asleep := slices.DeleteFunc(slices.Clone(all), func(a *acquisition) bool { return !a.asleep })

	return append(awake, asleep...)
}

// going are those that have not ended.
func going(all []*acquisition) (left []*acquisition) {
	for _, a := range all {
		if a.err == nil {
			left = append(left, a)
		}
	}
	return left
}

// begin takes the seat's lock, unless the seat is on this node, or still is.
func (h *Host) begin(w wanted) *acquisition {
	a := &acquisition{wanted: w, lock: h.lock(w.handle), ended: make(chan struct{})}
	if !a.lock.TryLock() {
		a.err = errNotWon // it is being released; a pass waits for no seat
		close(a.ended)
		return a
	}
	if h.leavingOrHolds(w.handle) {
		a.end(errNotWon)
	}
	return a
}

func (a *acquisition) end(err error) {
	a.err = err
	a.lock.Unlock()
	close(a.ended)
}

// claimEach asks for the leases, and counts exclusivity from before it asked (A1).
func (h *Host) claimEach(ctx context.Context, all []*acquisition, began time.Time) {
	if len(all) == 0 {
		return
	}
	sent := h.deps.Now()
	claiming, cancel := context.WithTimeout(context.WithoutCancel(ctx), claimTimeout)
	defer cancel()
	asked := make([]commands.Claiming, len(all))
	for i, a := range all {
		asked[i] = commands.Claiming{Lease: events.SeatLease(a.handle), Claim: h.cfg.claim(h.EndOf)}
		asked[i].Claim.Saga, asked[i].Claim.Seen = a.saga, a.seen
		asked[i].Claim.Pulse = h.pulseFor(a.handle)
		asked[i].Claim.Revoked = h.revocationOf
	}
	for i, c := range h.deps.Leases.ClaimEach(claiming, asked, h.deps.LogClock.UnseenFor) {
		a := all[i]
		h.observeStep(StepClaim, outcomeOf(c.Err), began)
		if c.Err != nil {
			a.end(c.Err)
			continue
		}
		a.tenure = c.Tenure
		h.log.Info(logClaimed, keySeat, a.handle, keyEpoch, a.tenure.Epoch)
		h.mu.Lock()
		s := &holding{tenure: a.tenure, good: sent, established: make(chan struct{})}
		s.enter(acquiring)
		h.held[a.handle] = s
		outlived := a.tenure.Pulse != 0 && a.tenure.Pulse != h.pulse.tenure.Epoch
		h.mu.Unlock()
		if outlived { // the pulse has ended while the claim was on its way
			h.lost(context.WithoutCancel(ctx), a.tenure, events.ReasonPulseLost)
		}
	}
}

// takeOverEach opens the cursors of the claimed seats that do not sleep, and judges the gate at the
// last of the claims. A seat with an err is still held: establish takes it down.
func (h *Host) takeOverEach(ctx context.Context, all []*acquisition) {
	if len(all) == 0 || ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, setUpTimeout)
	defer cancel()

	var urgent, others []*acquisition
	var last uint64
	for _, a := range all {
		last = max(last, a.tenure.Last)
		if a.maySleep && h.deps.Sleep != nil {
			others = append(others, a)
		} else {
			urgent = append(urgent, a)
		}
	}
	h.takeOver(ctx, urgent)
	h.takeOver(ctx, h.lull(ctx, others))

	// That took its time, so the view is mostly there already.
	gated := h.gateClaim(ctx, last)
	for _, a := range all {
		a.err = cmp.Or(a.err, gated)
	}
}

func (h *Host) takeOver(ctx context.Context, all []*acquisition) {
	for i, taken := range h.deps.Takeover.TakeOverEach(retry.Patient(ctx), tenuresOf(all)) {
		all[i].boxes, all[i].err = taken.Mailboxes, taken.Err
	}
}

func tenuresOf(all []*acquisition) []commands.Tenure {
	ts := make([]commands.Tenure, len(all))
	for i, a := range all {
		ts[i] = a.tenure
	}

	return ts
}

// establish brings up a claimed seat that has its cursors, or takes back down what
// there is of one that failed. The caller holds the seat's lock.
func (h *Host) establish(ctx context.Context, a *acquisition, began time.Time) {
	finish := context.WithoutCancel(ctx)
	if h.tooLate(ctx) {
		h.teardown(finish, a.handle, component.Voluntary, events.ReasonDrain)
		a.err = errNotWon
		return
	}
	if a.err == nil {
		a.err = h.attach(ctx, a)
	}
	h.observeStep(StepEstablish, outcomeOf(a.err), began)
	var older *OlderError
	switch {
	case errors.As(a.err, &older):
		h.teardown(finish, a.handle, component.Voluntary, events.ReasonOlder)
	case a.err != nil:
		reason := events.ReasonAcquireFailed
		if ctx.Err() != nil {
			reason = events.ReasonDrain // the node was told to stop half-way
		} else {
			h.noteFailure(a.tenure, a.err)
		}
		h.teardown(finish, a.handle, component.Fenced, reason)
		a.err = fmt.Errorf("%w: %w", errNotWon, a.err)
	}
}

// noteFailure keeps why a seat could not be brought up, for its release and for later passes. The caller holds the seat's lock.
func (h *Host) noteFailure(t commands.Tenure, err error) {
	h.log.Error(logAcquireFailed, keySeat, t.Lease.ID, keyEpoch, t.Epoch, keyErr, err)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.failed[t.Lease.ID] = time.Now()
	h.held[t.Lease.ID].failed = err
}

// tooLate says whether the drain, or the cordon, has begun since the seats were chosen:
// then it starts no more seats, even those that it has won (P6).
func (h *Host) tooLate(ctx context.Context) bool {
	return h.presence.closed() || ctx.Err() != nil
}

// attach brings the seat's parts up and opens admission.
func (h *Host) attach(ctx context.Context, a *acquisition) error {
	limit := setUpTimeout
	if h.deps.ExtraStartTime != nil {
		limit += h.deps.ExtraStartTime(a.handle)
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	defer h.deps.Watchdog.Working("start of seat "+a.handle, limit)()
	h.mu.Lock()
	over, established := h.held[a.handle].over, h.held[a.handle].established
	h.mu.Unlock()
	if over { // a renewal was refused while the seat waited for its turn
		return &NotHeldError{a.handle, a.tenure.Epoch}
	}
	parts := len(h.deps.Parts)
	if a.asleep {
		parts = h.deps.UpAsleep
	}
	up, err := h.bringUp(retry.Patient(ctx), component.Held{Tenure: a.tenure, Mailboxes: a.boxes, Established: established}, 0, parts)
	h.mu.Lock()
	s := h.held[a.handle]
	// Of an answer that is missing the node is not the cause: it may come in a moment, here too.
	s.up, s.unfit = up, err != nil && outcomeOf(err) == OutcomeRefused
	if err == nil && s.over {
		err = &NotHeldError{a.handle, a.tenure.Epoch} // or while it was brought up
	}
	if err == nil {
		s.enter(held) // from here on MayStart may say yes (H2)
		delete(h.failed, a.handle)
	}
	h.mu.Unlock()
	if err != nil {
		return err
	}
	h.log.Info(logAttached, keySeat, a.handle, keyEpoch, a.tenure.Epoch, "asleep", a.asleep)
	a.setUp() // so that many seats share the write of their reports
	if err := h.tellEstablished(ctx, a.tenure); errors.As(err, new(*aggregates.EndedError)) {
		return fmt.Errorf("lost while it was being established: %w", err)
	}
	return nil
}

// tellEstablished reports that the seat admits turns. The handoff that brought the seat here completes only
// with that report, so the heartbeats repeat one that failed. The caller holds the seat's lock, because no
// report may follow the release; nor may a report hold up the teardown once the lease has run out.
func (h *Host) tellEstablished(ctx context.Context, t commands.Tenure) error {
	left, _ := h.Lasts(t.Lease.ID)
	ctx, cancel := context.WithTimeout(ctx, min(left, reportTimeout))
	defer cancel()
	h.mu.Lock()
	asleep := h.held[t.Lease.ID].nap != nil // in any phase, because the seat may have begun to leave
	h.mu.Unlock()
	report := h.deps.Reporter.Established
	if asleep {
		report = h.deps.Sleep.Established
	}
	err := report(ctx, t)
	failed := err != nil && !errors.As(err, new(*aggregates.EndedError))
	if failed {
		h.log.Warn(logReportFailed, keySeat, t.Lease.ID, keyEpoch, t.Epoch, keyErr, err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.held[t.Lease.ID].untold = failed
	return err
}

func (h *Host) leavingOrHolds(handle string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	_, holds := h.held[handle]
	return holds || h.presence.closed()
}

// claim is what the node brings to a lease.
func (c Config) claim(ends commands.Ends) commands.Claim {
	return commands.Claim{
		Preferred: c.NodeID, TTL: c.TTL, Protocol: c.Protocol, Ends: ends,
		Local: c.Local, DeadLocal: c.Local, DeadOwners: c.DeadOwners, // this boot has the directory's lock
	}
}

// giveBack ends a tenure in this incarnation's name that it neither holds nor
// is acquiring: a claim of unknown outcome that landed, or a seat dropped
// without a release (Schedule4). Judged under the seat's lock.
func (h *Host) giveBack(ctx context.Context, handle string) {
	lock := h.lock(handle)
	if !lock.TryLock() {
		return // it is being acquired or released; the next pass looks again
	}
	defer lock.Unlock()
	h.mu.Lock()
	_, holds := h.held[handle]
	h.mu.Unlock()
	if holds {
		return
	}
	lease := events.SeatLease(handle)
	now, err := h.deps.Leases.Lease(ctx, lease)
	if err != nil || now.Status == aggregates.LeaseFree || now.Owner != h.deps.Self {
		return
	}
	t := commands.Tenure{Lease: lease, Owner: now.Owner, Epoch: now.Epoch, Last: now.Last, Local: now.Local}
	err = h.deps.Leases.Release(ctx, t, events.ReasonNotHeld, "")
	h.log.Warn(logGaveBack, keySeat, handle, keyEpoch, now.Epoch, keyErr, err)
}

// giveBackUnheld gives back what the view has in this incarnation's name and the node
// does not hold. turned is as in acquireEach.
func (h *Host) giveBackUnheld(ctx context.Context, s Sight, turned func()) {
	for handle, o := range s.Owners {
		if o.Held && o.Incarnation == h.deps.Self {
			turned()
			h.giveBack(ctx, handle)
		}
	}
}
