package meter

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// NoRoomError says that a seat may not take another step now.
type NoRoomError struct {
	Why       string
	Exhausted bool          // false: it is unknown whether there is room
	Retry     time.Duration // when to ask again
	Idle      bool          // the attempt has taken no step
	Until     time.Time     // when the window of an exhausted cap ends
	// Allowance is set if the seat has room, but not for this party. Then the seat must not wait.
	Allowance *allowance.Refusal
}

func (e *NoRoomError) Error() string { return e.Why }

func unknown(err error) error {
	return &NoRoomError{Why: "the budget cannot be checked: " + err.Error(), Retry: time.Second}
}

// capsOf returns the caps of a seat, or of the company for "".
func capsOf(c company.Company, seat string) []budget.Cap {
	if seat == "" {
		return c.Budget
	}
	role, _ := c.Role(seat)
	return role.Budget
}

// gaugesOf returns the gauges of all caps that cover a seat.
func gaugesOf(l *budget.Ledger, c company.Company, seat string, now time.Time) []budget.Gauge {
	return append(l.Gauges(seat, capsOf(c, seat), now), l.Gauges("", c.Budget, now)...)
}

// The caps that are checked before an attempt, and within one.
func anyCap(budget.Cap) bool    { return true }
func stepCap(c budget.Cap) bool { return c.Unit != budget.Turns }
func turnCap(c budget.Cap) bool { return c.Unit == budget.Turns }

func (m *Meter) capped(seat string, applies func(budget.Cap) bool) bool {
	c, _ := m.company()
	return slices.ContainsFunc(c.Budget, applies) || slices.ContainsFunc(capsOf(c, seat), applies)
}

// Admit returns a *NoRoomError unless the seat may start an attempt or a launch.
func (m *Meter) Admit(ctx context.Context, seat string) error { return m.check(ctx, seat, anyCap) }

// AdmitFree is Admit for an attempt that can spend neither tokens nor dollars.
func (m *Meter) AdmitFree(ctx context.Context, seat string) error { return m.check(ctx, seat, turnCap) }

func (m *Meter) check(ctx context.Context, seat string, applies func(budget.Cap) bool) error {
	if !m.capped(seat, applies) {
		return nil
	}
	var gauges []budget.Gauge
	var at time.Time
	if err := m.sync(ctx, func(l *budget.Ledger, c company.Company, now time.Time) { gauges, at = gaugesOf(l, c, seat, now), now }); err != nil {
		if ctx.Err() == nil && m.raise(alarm{name: "unknown"}, time.Minute) {
			m.log.Warn("budget_unknown", "seat", seat, "err", err, "do", "nothing if it passes; meanwhile seats under a cap wait")
		}
		return unknown(err)
	}
	m.warn(gauges)
	return m.exhausted(slices.DeleteFunc(gauges, func(g budget.Gauge) bool { return !applies(g.Cap) }), at)
}

// exhausted returns a *NoRoomError if one of the caps is exhausted at that time.
func (m *Meter) exhausted(gauges []budget.Gauge, at time.Time) error {
	if g := budget.Binding(gauges); g != nil {
		// Half a heartbeat, so that a raised cap is noticed within one.
		return &NoRoomError{Why: g.Why(), Exhausted: true, Until: g.Until, Retry: min(g.Until.Sub(at), m.store.LeaseTTL()/6)}
	}
	return nil
}

// alarm identifies a log line that is not to be repeated soon.
type alarm struct {
	name, about string
	cap         budget.Cap
	window      int64 // its end, in Unix time
}

// raise reports whether to log the alarm, and then keeps it quiet for so long.
func (m *Meter) raise(a alarm, quiet time.Duration) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := time.Now()
	if now.Before(m.alarms[a]) {
		return false
	}
	maps.DeleteFunc(m.alarms, func(_ alarm, until time.Time) bool { return !now.Before(until) })
	m.alarms[a] = now.Add(quiet)
	return true
}

// warn logs the caps that are low or exhausted, once a day each.
func (m *Meter) warn(gauges []budget.Gauge) {
	const day = 24 * time.Hour
	for _, g := range gauges {
		if !g.Low() {
			continue
		}
		log := m.log.With("seat", g.Seat, "unit", g.Unit.String(), "window", g.Window.String(), "used", g.Unit.Format(g.Used), "cap", g.Unit.Format(g.Limit), "until", g.Until)
		if m.raise(alarm{"low", g.Seat, g.Cap, g.Until.Unix()}, day) {
			log.Warn("budget_low", "do", "`tenure usage` shows who spends it; at the cap, mail waits")
		}
		if g.Exhausted() && m.raise(alarm{"exhausted", g.Seat, g.Cap, g.Until.Unix()}, day) {
			log.Warn("budget_exhausted", "do", "raise the cap in the company file, or let mail wait until the window ends")
		}
	}
}
