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
	// Series, if positive, asks for that many windows up to At, of the seat or of the company alone.
	Series int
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
	from, _ := q.Window.Bounds(at, l.zone)
	if now.Sub(from) > events.UsageRetention {
		return nil, ErrExpired
	}
	if q.Series > 0 {
		series := make([]Statement, q.Series)
		for i := range slices.Backward(series) {
			series[i] = l.statement(q.Seat, caps[q.Seat], q.Window, at)
			at = series[i].From.Add(-time.Second)
		}
		return series, nil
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
		all = append(all, l.statement(seat, caps[seat], q.Window, at))
	}
	return all, nil
}

func (l *Ledger) statement(seat string, caps []Cap, w Window, at time.Time) Statement {
	from, until := w.Bounds(at, l.zone)
	gauges := slices.DeleteFunc(l.Gauges(seat, caps, at), func(g Gauge) bool { return g.Window != w })
	return Statement{Seat: seat, From: from, Until: until, Used: l.Used(seat, w, at), Gauges: gauges}
}
