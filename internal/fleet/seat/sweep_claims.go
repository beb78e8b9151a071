package seat

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/placement"
)

// claimPlanned tries the plan's candidates until the pass's limit (P2), a batch at a
// time. It says when the next one that was refused can lapse, and whether it stopped for want of an answer.
func (w *sweeper) claimPlanned(ctx context.Context, plan placement.Plan, s Sight) (claimed int, next time.Duration, unanswered bool) {
	w.hearLate()
	if len(w.late) >= maxLate && w.slow {
		return 0, 0, false
	}
	w.widenAfterEnd()
	plan.Claim = w.failedLast(plan.Claim)
	start, claims := time.Now(), plan.Claims()
	turned := func() { w.beat.Waits(max(setUpTimeout, w.cfg.SweepInterval+maxLag)) }
	interval := w.cfg.SweepInterval
	if len(plan.Claim) > firstClaims && w.reclaimable(s) > firstClaims {
		interval *= 2 // no rest between passes
	}
	for w.cfg.Limits.mayClaim(claimed, time.Since(start), interval) {
		most := w.batch
		if time.Since(start) > interval/2 {
			most = min(most, w.cfg.Limits.Claim-claimed) // late in a pass mayClaim allows no more than this
		}
		want := w.candidates(claims, s, most)
		if len(want) == 0 || ctx.Err() != nil {
			break
		}
		turned()
		began := time.Now()
		coming := w.acquireEach(ctx, want, turned)
		lag := busyFor(time.Since(began), w.cfg.SweepInterval)
		errs, goOn := w.outcomes(ctx, coming, w.cfg.SweepInterval+lag)
		w.nextBatch(errs, time.Since(began), goOn && lag > 0)
		for i, err := range errs {
			if err == nil {
				claimed++
				continue
			}
			claims.Lost(want[i].handle)
			var may bool
			next, may = w.notAcquired(want[i].handle, err, next)
			goOn, unanswered = goOn && may, unanswered || outcomeOf(err) == OutcomeUnknown
		}
		if !goOn {
			break
		}
	}
	return claimed, next, unanswered
}

// maxLate is how many seats of earlier passes, if still coming up, keep a pass from claiming more while no seat
// comes up in time. On a slow node, each further one slows all of them down, until none is in time. Where others
// come up, the late ones hang, and must not hold up the rest.
const maxLate = 4

// outcomes waits for the acquisitions, but no longer than limit: one seat that hangs must not keep
// the node from the others (P5). all is false if some are still coming up. These count as claimed, so they have
// no error, and hearLate takes in how they end. The next batch is then a single seat, because a slow node that
// starts many at once brings up none in time.
func (w *sweeper) outcomes(ctx context.Context, began []*acquisition, limit time.Duration) (errs []error, all bool) {
	// A node that is told to stop waits, too: most of them end at once then.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), limit)
	defer cancel()
	errs, all = make([]error, len(began)), true
	up := false
	for i, a := range began {
		select {
		case <-a.ended:
		case <-ctx.Done():
		}
		if !a.over() {
			w.late, w.batch, all = append(w.late, a), 1, false
			continue
		}
		errs[i] = a.err
		up = up || a.err == nil
	}
	if up || !all {
		w.slow = !up
	}
	return errs, all
}

// hearLate takes in how acquisitions ended that outlasted their pass.
func (w *sweeper) hearLate() {
	w.late = slices.DeleteFunc(w.late, func(a *acquisition) bool {
		if !a.over() {
			return false
		}
		if outcomeOf(a.err) == OutcomeUnknown {
			w.batch = 1 // as in nextBatch
		}
		return true
	})
}

// notAcquired takes in why a seat was not acquired: when it may be, and whether the
// pass may go on.
func (w *sweeper) notAcquired(handle string, err error, next time.Duration) (time.Duration, bool) {
	var other *aggregates.HeldError
	var reserved *aggregates.ReservedError
	switch {
	case errors.As(err, &other):
		return w.nextLapse(next, other.Last, other.TTL), true
	case errors.As(err, &reserved): // its handoff is under way
		return w.nextReserved(next, reserved), true
	case errors.Is(err, errNotWon): // and logged
		return next, outcomeOf(err) != OutcomeUnknown
	case errors.As(err, new(*OlderError)): // it came up since the pass looked
		return next, false
	}
	// A log that does not answer for this seat answers for no other: each would
	// wait as long, and the pass with them.
	w.log.Warn(logAcquireFailed, keySeat, handle, keyErr, err)
	return next, false
}

// nextBatch chooses the size of the next batch: one after a timeout, of the log or of a
// part; Limits.Claim if no seat was won; twice as many if it was quick, a few more if it was in time. A batch that
// times out has cost the log its writes, and their undoing, for nothing: a fleet that
// went on with large ones would keep a busy log from ever catching up. busy says that only the log was slow.
func (w *sweeper) nextBatch(errs []error, took time.Duration, busy bool) {
	unanswered := slices.ContainsFunc(errs, func(err error) bool { return outcomeOf(err) == OutcomeUnknown })
	won := slices.ContainsFunc(errs, func(err error) bool { return err == nil })
	switch {
	case unanswered:
		w.batch = 1
	case !won:
		w.batch = w.cfg.Limits.batch()
	case busy && w.batch < busyBatch:
		w.batch = min(4*w.batch, busyBatch)
	case took < w.cfg.SweepInterval/2:
		w.batch = min(2*w.batch, maxBatch)
	case took < w.cfg.SweepInterval: // on a busy fleet most of that is round trips, which a larger batch shares
		w.batch = min(w.batch+w.cfg.Limits.batch(), maxBatch)
	}
}

// failedFor is how long a seat that could not be brought up here is tried after the
// others. It outlasts some passes in which every part times out: else the first of many
// such seats would be back in front before the last had been tried.
const failedFor = 10 * setUpTimeout

// failedLast puts the seats that could not be brought up here lately behind the others.
func (w *sweeper) failedLast(handles []string) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.failed, func(_ string, at time.Time) bool { return time.Since(at) > failedFor })
	var first, last []string
	for _, handle := range handles {
		if _, failed := w.failed[handle]; failed {
			last = append(last, handle)
		} else {
			first = append(first, handle)
		}
	}
	return append(first, last...)
}

// candidates are the next seats to try, at most so many.
func (w *sweeper) candidates(claims *placement.Claims, s Sight, most int) []wanted {
	var want []wanted
	for len(want) < most {
		handle, ok := claims.Next()
		if !ok {
			break
		}
		o := s.Owners[handle]
		free := w.handoffs.Free(handle)
		if free == nil && o.Never {
			free = &aggregates.Lease{}
		}
		lapsed := o.Held && o.Incarnation.NodeID() != w.cfg.NodeID && !s.ended[o.Incarnation]
		want = append(want, wanted{handle: handle, seen: free, maySleep: !lapsed})
	}
	return want
}

// gatePass judges the gate for a pass and remembers the verdict for the handoffs
// that are offered until the next one. A refusal ends the pass.
func (w *sweeper) gatePass(ctx context.Context, seen []Older) error {
	if len(seen) == 0 {
		w.gate.over.Clear()
	}
	err := w.gate.Judge(ctx, seen)
	var older *OlderError
	if err != nil && !errors.As(err, &older) { // not known: the verdict before holds
		w.log.Warn(logSweepFailed, "what", "judge the protocol gate", keyErr, err)
		return err
	}
	was := w.gated.Swap(older)
	w.gateKnown.Store(true)
	news := older != nil && (was == nil || was.Protocol != older.Protocol || was.Owner != older.Owner)
	switch {
	case news:
		w.log.Warn(logOlder, "floor", older.Protocol, keyOwner, older.Owner, "lease", older.Lease.String(),
			"do", "finish the rollout: replace or stop that node; until then this one claims no seats")
	case older != nil:
		w.log.Debug(logOlder, "floor", older.Protocol, keyOwner, older.Owner, "lease", older.Lease.String())
	}
	return err
}
