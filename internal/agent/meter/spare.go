package meter

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// spare is what the rehearsals on a node have in common. They spend only what customers can spare: they stop where a cap
// is low, and keep room for their requests under way, so that many at once do not pass that mark.
type spare struct {
	admitting chan struct{} // is held by the one step that checks for room

	mu      sync.Mutex  // guards what follows
	flying  int         // steps whose charge is not queued yet
	step    budget.Cost // the most that a recent one has cost; zero if that is not known
	lastEnd time.Time   // of a step
}

// spareMemory is how long the cost of a step is remembered after the last one. A later rehearsal may have another model.
const spareMemory = 10 * time.Minute

// spareShare is an attempt's part in spare, whose mu guards it.
type spareShare struct {
	flying bool
	before budget.Cost // its steps that have ended
}

// Rehearsal returns the meter of a rehearsed turn. That is no turn, and teaches nothing about what the seat's turns cost.
// price is that of the draft, or nil. The caller must call End.
func (m *Meter) Rehearsal(seat string, price *budget.Price) *Attempt {
	a := m.newAttempt(seat, budget.RehearsalPrefix)
	a.share, a.spare, a.tally.Price = share{}, &spareShare{}, cmp.Or(price, a.tally.Price)
	m.spare.mu.Lock()
	defer m.spare.mu.Unlock()
	if time.Since(m.spare.lastEnd) > spareMemory {
		m.spare.step = budget.Cost{}
	}
	return a
}

// awaitSpareRoom returns once a step fits, or a *NoRoomError if it does not fit even alone.
func (a *Attempt) awaitSpareRoom(ctx context.Context) error {
	const pause = 50 * time.Millisecond
	s := &a.m.spare
	if a.m.capped(a.seat, stepCap) {
		select {
		case s.admitting <- struct{}{}:
			defer func() { <-s.admitting }()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	for a.m.capped(a.seat, stepCap) {
		s.mu.Lock()
		flying, step := s.flying, s.step // first, so that a step which ends now counts twice rather than not at all
		s.mu.Unlock()
		var gauges []budget.Gauge
		read := func(l *budget.Ledger, c company.Company, now time.Time) { gauges = gaugesOf(l, c, a.seat, now) }
		err := throughElection(ctx, func(ctx context.Context) error {
			if err := a.m.sync(ctx, read); err != nil {
				return unknown(err)
			}
			return nil
		})
		if err != nil {
			return err
		}
		low := lowAfter(gauges, budget.Cost{}.Plus(flying+1, step))
		if low == nil && (flying == 0 || step != budget.Cost{}) {
			break
		}
		if flying == 0 {
			return &NoRoomError{Why: whyLow(*low), Exhausted: true, Until: low.Until}
		}
		if !retry.Sleep(ctx, pause) {
			return context.Cause(ctx)
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if !a.spare.flying {
		a.spare.flying = true
		s.flying++
	}
	return nil
}

// lowAfter returns a cap on tokens or dollars that is low after so much more is spent, or nil.
func lowAfter(gauges []budget.Gauge, more budget.Cost) *budget.Gauge {
	i := slices.IndexFunc(gauges, func(g budget.Gauge) bool {
		if !stepCap(g.Cap) {
			return false
		}
		g.Used += more[g.Unit]
		return g.Low()
	})
	if i < 0 {
		return nil
	}
	return &gauges[i]
}

func whyLow(g budget.Gauge) string {
	whose := "the company"
	if g.Seat != "" {
		whose = g.Seat
	}
	return fmt.Sprintf("a rehearsal stops at 80 %% of a cap, and %s has used %s of %s %s a %s; raise the cap, or wait until it resets at %s",
		whose, g.Unit.Format(g.Used), g.Unit.Format(g.Limit), g.Unit, g.Window, g.Until.Format(time.RFC3339))
}

// endSpareStep ends a rehearsal's step, after its charge is queued.
func (a *Attempt) endSpareStep() {
	if a == nil || a.spare == nil {
		return
	}
	spent, s := budget.CostOf(a.last().Total), &a.m.spare
	s.mu.Lock()
	defer s.mu.Unlock()
	for unit, cost := range spent.Plus(-1, a.spare.before) {
		s.step[unit] = max(s.step[unit], cost)
	}
	if a.spare.flying {
		s.flying, s.lastEnd = s.flying-1, time.Now()
	}
	*a.spare = spareShare{before: spent}
}
