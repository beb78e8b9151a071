package meter

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// claim is an attempt that waits to hear whether it is within the caps of turns. The order of USAGE decides, so those
// bind exactly however many attempts start at once, on any nodes.
type claim struct {
	*Attempt
	verdict chan error // one slot
}

// claimTurn records the attempt with count, and returns a *NoRoomError if that made one turn too many.
func (a *Attempt) claimTurn(ctx context.Context, count func()) error {
	m, id, c := a.m, a.record.Attempt, claim{a, make(chan error, 1)}
	m.mu.Lock()
	m.claims[id] = c
	m.mu.Unlock()
	count()
	ctx, cancel := context.WithTimeout(ctx, brokerTimeout)
	defer cancel()
	select {
	case err := <-c.verdict:
		return err
	case <-ctx.Done():
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.claims, id)
		return unknown(errBehind)
	}
}

// judge answers the claim of an attempt, if it has one, whose record the view has just taken in. The caller holds mu.
func (m *Meter) judge(attempt string, co company.Company, stored time.Time) {
	c, waits := m.claims[attempt]
	if !waits {
		return
	}
	delete(m.claims, attempt)
	var before []budget.Gauge
	for _, g := range gaugesOf(m.view.Ledger, co, c.seat, stored) {
		if g.Used--; turnCap(g.Cap) {
			before = append(before, g)
		}
	}
	if l := c.share.load; l != nil {
		c.share.counted, l.Counted = true, l.Counted+1
	}
	c.verdict <- m.exhausted(before, stored)
}
