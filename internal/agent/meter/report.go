package meter

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// Statements answers a query with all that USAGE has now.
func (m *Meter) Statements(ctx context.Context, q budget.Query) (all []budget.Statement, err error) {
	if err := m.sync(ctx, func(l *budget.Ledger, c company.Company, now time.Time) { all, err = l.Answer(q, c.Budgets(), now) }); err != nil {
		return nil, err
	}
	return all, err
}

// Gauges returns the caps that cover a seat, as far as this node has read. It does not wait.
func (m *Meter) Gauges(seat string) (gauges []budget.Gauge, err error) {
	if m.capped(seat, anyCap) && m.peek(0, func(l *budget.Ledger, c company.Company, now time.Time) { gauges = gaugesOf(l, c, seat, now) }) != nil {
		return nil, errBehind
	}
	return gauges, nil
}

// Overview describes the whole company, as far as this node has read. It does not wait.
func (m *Meter) Overview() (o budget.Overview, known bool) {
	retry := m.peek(0, func(l *budget.Ledger, c company.Company, now time.Time) { o = overviewOf(l, c, now) })
	return o, retry == nil
}

func overviewOf(l *budget.Ledger, c company.Company, now time.Time) budget.Overview {
	o := budget.Overview{Today: l.Used("", budget.Day, now), Gauges: l.Gauges("", c.Budget, now), Loops: l.Loops(now.Add(-24 * time.Hour))}
	for _, role := range c.Roles {
		o.Gauges = append(o.Gauges, l.Gauges(role.Handle, role.Budget, now)...)
	}
	return o
}
