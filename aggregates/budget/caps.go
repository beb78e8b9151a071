package budget

import (
	"fmt"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Unit is what a cap limits.
type Unit int

// Amounts of USD are in microdollars.
const (
	Tokens Unit = iota
	USD
	Turns
)

// Units lists them all.
var Units = [...]Unit{Tokens, USD, Turns}

func (u Unit) String() string { return [...]string{"tokens", "usd", "turns"}[u] }

// Of returns the amount of this unit in used.
func (u Unit) Of(used events.Usage) int64 {
	return [...]int64{used.Tokens(), used.MicroUSD, used.Turns}[u]
}

// Float returns an amount as people count it: dollars, not microdollars.
func (u Unit) Float(amount int64) float64 {
	if u == USD {
		return float64(amount) / 1e6
	}
	return float64(amount)
}

// Format returns an amount as the company file would have it.
func (u Unit) Format(amount int64) string { return strconv.FormatFloat(u.Float(amount), 'f', -1, 64) }

// Cap limits one unit in one window. A Limit of 0 allows nothing.
type Cap struct {
	Unit   Unit
	Window Window
	Limit  int64
}

// Gauge shows how much of a cap is used.
type Gauge struct {
	Cap
	Seat  string // "" for the company
	Used  int64
	Until time.Time // the end of the window
}

// Exhausted reports whether the cap allows no further step.
func (g Gauge) Exhausted() bool { return g.Used >= g.Limit }

// Low reports whether people should be warned.
func (g Gauge) Low() bool { return g.Ratio() >= 0.8 }

// Ratio is the part that is used. It may exceed 1, and is 1 for a cap of 0.
func (g Gauge) Ratio() float64 {
	if g.Limit == 0 {
		return 1
	}
	return float64(g.Used) / float64(g.Limit)
}

// Why explains an exhausted cap to people.
func (g Gauge) Why() string {
	whose, end := "the company's budget", "until it resets at "+g.Until.Format(time.RFC3339)+" or is raised"
	if g.Seat != "" {
		whose = "the budget of " + g.Seat
	}
	if g.Limit == 0 {
		end = "until it is raised, also after the reset at " + g.Until.Format(time.RFC3339)
	}
	return fmt.Sprintf("%s is exhausted (cap: %s %s a %s); mail waits %s", whose, g.Unit.Format(g.Limit), g.Unit, g.Window, end)
}

// Binding returns the exhausted cap that resets last, or nil if all have room.
func Binding(gauges []Gauge) (binding *Gauge) {
	for i, g := range gauges {
		if g.Exhausted() && (binding == nil || g.Until.After(binding.Until)) {
			binding = &gauges[i]
		}
	}
	return binding
}
