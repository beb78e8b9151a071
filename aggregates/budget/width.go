package budget

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Cost is an amount of Tokens and one of USD, indexed by those units.
type Cost [2]int64

// CostOf returns what counts of used against caps of tokens and dollars.
func CostOf(used events.Usage) Cost { return Cost{Tokens: Tokens.Of(used), USD: USD.Of(used)} }

// Plus returns c and n times o.
func (c Cost) Plus(n int, o Cost) Cost {
	for unit := range c {
		c[unit] += int64(n) * min(o[unit], maxCost)
	}
	return c
}

// maxCost keeps the sum of all costs under way from overflowing.
const maxCost = 1 << 42

// generation is how long an estimate takes in costs before it begins to forget them.
const generation = 10 * time.Minute

// Estimate is the highest of the recent costs. It forgets only as it learns, so it outlasts a wait at a cap. The zero
// value knows none.
type Estimate struct {
	young, old Cost
	began      time.Time // the young generation
}

// Observe takes in a cost.
func (e *Estimate) Observe(c Cost, now time.Time) {
	if now.Sub(e.began) >= generation {
		*e = Estimate{old: e.young, began: now}
	}
	e.young = higher(e.young, c)
}

// Cost returns the estimate, and whether there is one.
func (e Estimate) Cost() (c Cost, known bool) { return higher(e.young, e.old), !e.began.IsZero() }

func higher(a, b Cost) Cost { return Cost{max(a[0], b[0]), max(a[1], b[1])} }

// guessedSteps is how many steps a turn is taken to have until one has ended.
const guessedSteps = 8

// Load is what a seat with a concurrency above 1 has under way that the ledger may not show yet.
type Load struct {
	Step, Turn Estimate
	Runs       int  // turns that the seat has let start, and that are not over
	Counted    int  // those of them that the ledger has
	Launches   bool // each may launch a sandbox, which counts as a turn too
	Steps      int  // that have begun, and whose charge the ledger may lack
	Held       Cost // for those steps
}

// turnCost returns what one turn is expected to cost.
func (l Load) turnCost() Cost {
	step, _ := l.Step.Cost()
	if turn, known := l.Turn.Cost(); known {
		return higher(turn, step)
	}
	return Cost{}.Plus(guessedSteps, step)
}

// held returns what the steps are expected to cost. Some may have begun before that was known.
func (l Load) held(unit Unit) int64 {
	step, _ := l.Step.Cost()
	return max(l.Held[unit], Cost{}.Plus(l.Steps, step)[unit])
}

// turnsToCome returns how many turns the ledger may still have to count.
func (l Load) turnsToCome() int64 {
	n := max(0, l.Runs-l.Counted)
	if l.Launches {
		n += l.Runs
	}
	return int64(n)
}

// Room is what decides how much such a seat may do at once. It says nothing against the seat's only turn or step: for
// that it is enough that no cap is exhausted.
type Room struct {
	Gauges      []Gauge // of the caps that cover the seat
	Seat        Load
	Others      []Load // of the other such seats on this node
	Concurrency int
	// Rivals is how many such seats the company has. No node sees what is under way on the others, so each seat uses
	// only its part of what a cap of the company has left.
	Rivals int
}

// free returns what a cap has left for the seat, given what each seat needs for its work under way.
func (r Room) free(g Gauge, needs func(Load) int64) int64 {
	left := g.Limit - g.Used
	if g.Seat != "" {
		return left - needs(r.Seat)
	}
	part := left
	if g.Unit != Turns { // the order of the stream keeps those exact
		part = max(part/int64(max(r.Rivals, 1)), min(part, 1)) // or a small rest would go to nobody
	}
	for _, l := range r.Others {
		left -= needs(l)
	}
	return min(part, left) - needs(r.Seat)
}

// MayStep reports whether a step may begin: it is the only one, or its cost is known and fits beside the others.
func (r Room) MayStep() bool {
	cost, known := r.Seat.Step.Cost()
	for _, g := range r.Gauges {
		switch {
		case g.Unit == Turns:
		case g.Exhausted():
			return false
		case r.Seat.Steps > 0 && (!known || r.free(g, func(l Load) int64 { return l.held(g.Unit) }) < cost[g.Unit]):
			return false
		}
	}
	return true
}

// MayStart reports whether a turn may start: it is the only one, or all can be expected to finish.
func (r Room) MayStart() bool {
	if r.Seat.Runs == 0 {
		return true
	}
	_, known := r.Seat.Step.Cost()
	r.Seat.Runs++
	for _, g := range r.Gauges {
		needs := Load.turnsToCome
		if g.Unit != Turns {
			needs = func(l Load) int64 { return Cost{}.Plus(l.Runs, l.turnCost())[g.Unit] }
		}
		if g.Unit != Turns && !known || r.free(g, needs) < 0 {
			return false
		}
	}
	return r.MayStep()
}

// Dollars returns what an agent may spend whose step holds so much, or 0 if no cap of dollars applies. The dollars
// are divided among as many turns as they can be expected to pay for. whole means that it gets all that are left.
func (r Room) Dollars(holds int64) (share int64, whole bool) {
	_, known := r.Seat.Step.Cost()
	var least int64
	for _, g := range r.Gauges {
		if g.Unit != USD {
			continue
		}
		left := max(1, g.Limit-g.Used)
		mine := r.free(g, func(Load) int64 { return 0 })
		if known {
			mine /= max(1, min(int64(r.Concurrency), mine/max(1, r.Seat.turnCost()[USD])))
		}
		mine = min(mine, r.free(g, func(l Load) int64 { return l.Held[USD] })+holds)
		if mine = min(max(mine, holds, 1), left); share == 0 || mine < share {
			share = mine
		}
		if least == 0 || left < least {
			least = left
		}
	}
	return share, share == least
}

// Launch returns what a launch may spend next: an equal part of what the caps have left, as far as no other launch holds that. full
// means that a cap has nothing left.
func (r Room) Launch() (more Cost, full bool) {
	more = Whole.Upto
	for _, g := range r.Gauges {
		if g.Unit == Turns {
			continue
		}

		equal := max(1, r.free(g, func(Load) int64 { return 0 })/int64(r.Concurrency))
		unheld := max(0, r.free(g, func(l Load) int64 { return l.Held[g.Unit] }))
		more[g.Unit] = min(more[g.Unit], equal, unheld)
		full = full || g.Exhausted()
	}

	return more, full
}
