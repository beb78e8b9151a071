package meter

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// launchHold is what a running launch may spend beyond its last charge.
type launchHold struct {
	seat string
	cost budget.Cost
}

// LaunchPart returns the next part of a launch that has been charged for used, and holds it in place of the last one. The caller
// must call LaunchOver once the launch gets no further part.
func (m *Meter) LaunchPart(ctx context.Context, seat, id string, used events.Usage) (part budget.Part, _ error) {
	if !m.capped(seat, stepCap) {
		return budget.Whole, nil
	}

	err := m.sync(ctx, func(l *budget.Ledger, c company.Company, now time.Time) {
		delete(m.launches, id)
		more, full := m.launchRoom(l, c, seat, now).Launch()
		m.launches[id] = launchHold{seat, more}
		part = budget.Part{Upto: budget.CostOf(used).Plus(1, more), Full: full}
	})

	return part, err
}

// LaunchOver frees what LaunchPart holds for a launch.
func (m *Meter) LaunchOver(id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.launches, id)
}

// launchRoom is room for a launch of a seat that holds nothing. The caller holds mu.
func (m *Meter) launchRoom(ledger *budget.Ledger, c company.Company, seat string, now time.Time) budget.Room {
	role, _ := c.Role(seat)
	r := budget.Room{Gauges: gaugesOf(ledger, c, seat, now), Others: make([]budget.Load, 1)}
	for i := range c.Roles {
		if s := c.Roles[i].Sandbox; s != nil && s.Model != nil {
			r.Rivals++
		}
	}

	running := 1
	for _, h := range m.launches {
		load := &r.Others[0]
		if h.seat == seat {
			load = &r.Seat
			running++
		}
		load.Held = load.Held.Plus(1, h.cost)
	}
	r.Concurrency = max(role.MaxTurns(), running) // it does not limit the launches of run_sandbox

	return r
}
