package meter

import (
	"context"
	"reflect"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/config/company"
)

// load is what a seat with a concurrency above 1 has under way on this node. Meter.mu guards it.
type load struct {
	budget.Load
	runner    company.RunnerSpec // that the estimates are of
	price     *budget.Price
	flying    int           // of Steps, those that have not ended
	ended     chan struct{} // closed and replaced when one does
	spendings int           // steps and charges so far
}

// hold keeps room for a step until the ledger has its charge.
type hold struct {
	load *load
	cost budget.Cost
}

// share is an attempt's part in the load of its seat. Meter.mu guards it.
type share struct {
	load      *load // nil if the seat runs one turn at a time; never changes
	hold      *hold // of its step under way
	before    budget.Cost
	spendings int  // the seat's, if no other attempt has spent anything since this one began
	counted   bool // it is among load.Counted
	divided   bool // it was given a part of the dollars
}

// Concurrency returns how many turns the seat's role lets it run at once.
func (m *Meter) Concurrency(seat string) int {
	c, _ := m.company()
	role, _ := c.Role(seat)
	return role.MaxTurns()
}

// loadOf returns the load of a role's seat. The caller holds mu.
func (m *Meter) loadOf(role company.Role, capped bool) *load {
	l := m.loads[role.Handle]
	if l == nil {
		l = &load{ended: make(chan struct{})}
		m.loads[role.Handle] = l
	}
	if capped && (!reflect.DeepEqual(l.runner, role.Runner) || !reflect.DeepEqual(l.price, role.Price)) { // else no estimate is read
		l.runner, l.price, l.Step, l.Turn = role.Runner, role.Price, budget.Estimate{}, budget.Estimate{}
	}
	l.Launches = role.Sandbox != nil
	return l
}

// join returns the share of an attempt that begins.
func (m *Meter) join(role company.Role) share {
	if role.MaxTurns() == 1 {
		return share{}
	}
	capped := m.capped(role.Handle, anyCap)
	m.mu.Lock()
	defer m.mu.Unlock()
	l := m.loadOf(role, capped)
	return share{load: l, spendings: l.spendings}
}

// room returns what decides about a seat that has a load. The caller holds mu.
func (m *Meter) room(ledger *budget.Ledger, c company.Company, seat string, now time.Time) budget.Room {
	role, _ := c.Role(seat)
	r := budget.Room{Gauges: gaugesOf(ledger, c, seat, now), Seat: m.loads[seat].Load, Concurrency: role.MaxTurns()}
	if len(c.Budget) == 0 {
		return r
	}
	for i := range c.Roles {
		if c.Roles[i].Concurrency > 1 {
			r.Rivals++
		}
	}
	for other, l := range m.loads {
		if other != seat && l.Runs+l.Steps > 0 {
			r.Others = append(r.Others, l.Load)
		}
	}
	return r
}

// Reserve reports whether the caps leave room for a turn beside those that are running. If so, release must be called
// when the turn is over. It does not wait, and it does not replace Admit.
func (m *Meter) Reserve(seat string) (release func(), ok bool) {
	c, _ := m.company()
	role, _ := c.Role(seat)
	role.Handle = seat // it may have left the company
	capped := m.capped(seat, anyCap)
	m.mu.Lock()
	defer m.mu.Unlock()
	l := m.loadOf(role, capped)
	if capped && l.Runs > 0 && (!m.view.current || !m.room(m.view.Ledger, c, seat, m.clock.now()).MayStart()) {
		return nil, false
	}
	l.Runs++
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		l.Runs--
	}, true
}

// awaitStep waits until the attempt's next step fits beside the others, and holds room for it. checked says that the
// ledger was read for this step.
func (a *Attempt) awaitStep(ctx context.Context, checked bool) error {
	a.endStep(false)
	for ; ; checked = false {
		if !checked {
			if err := throughElection(ctx, a.Check); err != nil {
				return err
			}
		}
		var began bool
		var ended <-chan struct{}
		a.m.peek(0, func(ledger *budget.Ledger, c company.Company, now time.Time) {
			l := a.share.load
			if began = a.m.room(ledger, c, a.seat, now).MayStep(); began {
				cost, _ := l.Step.Cost()
				a.share.hold = &hold{l, cost}
				l.Steps, l.flying, l.Held = l.Steps+1, l.flying+1, l.Held.Plus(1, cost)
			} else if !checked && l.flying > 0 && l.flying == l.Steps { // else reading the ledger again may do
				ended = l.ended
			}
		})
		if began {
			return nil
		}
		if ended == nil {
			continue
		}
		select {
		case <-ended:
		case <-time.After(time.Second): // a cap may have been raised
		case <-ctx.Done():
			return &NoRoomError{Why: "the budget had no room for this turn beside the others", Retry: retryPause}
		}
	}
}

// endStep ends the step under way, after its charge is queued. known says that all of its cost is.
func (a *Attempt) endStep(known bool) {
	if a == nil || a.share.load == nil {
		return
	}
	spent := budget.CostOf(a.last().Total)
	a.m.mu.Lock()
	defer a.m.mu.Unlock()
	s, l := &a.share, a.share.load
	if known && a.isTurn {
		l.Step.Observe(spent.Plus(-1, s.before), time.Now())
	}
	if spent != s.before {
		s.before, s.spendings, l.spendings = spent, s.spendings+1, l.spendings+1
	}
	if s.hold == nil {
		return
	}
	a.m.charged, s.hold = append(a.m.charged, s.hold), nil
	l.flying--
	close(l.ended)
	l.ended = make(chan struct{})
}

// settleHolds frees the first n holds of charged, whose charges the view has. The caller holds mu.
func (m *Meter) settleHolds(n int) {
	for _, h := range m.charged[:n] {
		h.load.Steps, h.load.Held = h.load.Steps-1, h.load.Held.Plus(-1, h.cost)
	}
	m.charged = slices.Delete(m.charged, 0, n)
}

// divideDollars is Dollars for a step that holds room beside others.
func (a *Attempt) divideDollars() (dollars int64) {
	a.m.peek(0, func(ledger *budget.Ledger, c company.Company, now time.Time) {
		h := a.share.hold
		if h == nil {
			return
		}
		var whole bool
		dollars, whole = a.m.room(ledger, c, a.seat, now).Dollars(h.cost[budget.USD])
		h.load.Held = h.load.Held.Plus(-1, h.cost)
		h.cost[budget.USD] = max(h.cost[budget.USD], dollars)
		h.load.Held, a.share.divided = h.load.Held.Plus(1, h.cost), !whole
	})
	return dollars
}

// Crowded reports whether other attempts of the seat took part of what this one could have spent.
func (a *Attempt) Crowded() bool {
	if a == nil || a.share.load == nil {
		return false
	}
	a.m.mu.Lock()
	defer a.m.mu.Unlock()
	l, own := a.share.load, 0
	if a.share.hold != nil {
		own = 1
	}
	return a.share.divided || a.share.spendings != l.spendings || l.flying > own
}

// Finished tells the seat that a whole turn costs what this one has spent, unless that is unknown.
func (a *Attempt) Finished() { a.teach(1, false) }

// Cut tells the seat that a cap cut this turn short. It is taken to need twice what it got, so that the seat narrows
// until the turn either fits or runs alone.
func (a *Attempt) Cut() { a.teach(2, true) }

func (a *Attempt) teach(times int, partly bool) {
	if a == nil || a.share.load == nil || !a.isTurn {
		return
	}
	c, _ := a.m.company()
	program := !usesModel(c, a.seat) // which has spent nothing unless it says so
	a.mu.Lock()
	cost, known, asked := budget.Cost{}.Plus(times, budget.CostOf(a.record.Total)), !a.gap && (a.final || program), a.answered
	a.mu.Unlock()
	if partly && cost == (budget.Cost{}) || !partly && !known {
		return
	}
	a.m.mu.Lock()
	defer a.m.mu.Unlock()
	a.share.load.Turn.Observe(cost, time.Now())
	if !asked { // an agent or a program, which cannot be held to less than a turn
		a.share.load.Step.Observe(cost, time.Now())
	}
}

// leave takes the attempt out of its seat's load.
func (a *Attempt) leave() {
	if a.share.load == nil {
		return
	}
	a.endStep(false)
	a.m.mu.Lock()
	defer a.m.mu.Unlock()
	if a.share.counted {
		a.share.counted = false
		a.share.load.Counted--
	}
}
