package budget

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Query asks what was used in one window.
type Query struct {
	Seat   string // "" for the company and every seat
	Window Window
	At     *time.Time // in the window; nil for now
}

// Statement is what a seat or the company used in one window.
type Statement struct {
	Seat        string // "" for the company
	From, Until time.Time
	Used        events.Usage
	Gauges      []Gauge // its own caps for that window
}

// Overview is the state of the company's budgets.
type Overview struct {
	Today  events.Usage
	Gauges []Gauge // of every cap
	Loops  []Loop  // stopped in the last 24 hours
}

// ErrExpired says that part of a window is no longer on record.
var ErrExpired = errors.New("usage is kept for 100 days, and this window began before that")

// Answer returns statements, the company's first. caps has every present seat, and the company under "". Removed seats
// are listed if they used something.
func (l *Ledger) Answer(q Query, caps map[string][]Cap, now time.Time) ([]Statement, error) {
	at := now
	if q.At != nil {
		at = *q.At
	}
	from, until := q.Window.Bounds(at, l.zone)
	if now.Sub(from) > events.UsageRetention {
		return nil, ErrExpired
	}
	seats := map[string]bool{q.Seat: true}
	if q.Seat == "" {
		for seat := range caps {
			seats[seat] = true
		}
		for day, next := q.Window.dates(dateOf(at, l.zone)); day < next; day++ {
			for seat := range l.days[day] {
				seats[seat] = true
			}
		}
	}
	var all []Statement
	for _, seat := range slices.Sorted(maps.Keys(seats)) {
		gauges := slices.DeleteFunc(l.Gauges(seat, caps[seat], at), func(g Gauge) bool { return g.Window != q.Window })
		all = append(all, Statement{Seat: seat, From: from, Until: until, Used: l.Used(seat, q.Window, at), Gauges: gauges})
	}
	return all, nil
}
