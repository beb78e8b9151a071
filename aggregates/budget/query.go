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
	// Jobs, if not empty, asks instead for one statement for each of them, which has only Job.
	Jobs []JobRef
	// Work, if not empty, asks instead for one statement for each piece of it, which has only Unsettled.
	Work []WorkRef
}

// Statement is what a seat or the company used in one window.
type Statement struct {
	Seat        string // "" for the company
	From, Until time.Time
	Used        events.Usage
	Reflection  Reflection // a part of Used
	Gauges      []Gauge    // its own caps for that window
	Job         JobUse
	Unsettled   map[string]events.Usage // the charges of the attempts without final figures, by run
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
	if len(q.Jobs) > 0 {
		all := make([]Statement, len(q.Jobs))
		for i, ref := range q.Jobs {
			all[i].Job = l.Job(ref)
		}
		return all, nil
	}

	if len(q.Work) > 0 {
		all := make([]Statement, len(q.Work))
		for i, ref := range q.Work {
			all[i].Unsettled = maps.Clone(l.unsettled[ref].Runs)
		}
		return all, nil
	}

	at := now
	if q.At != nil {
		at = *q.At
	}
	from, until := q.Window.Bounds(at, l.zone)
	if now.Sub(from) > events.UsageRetention {
		return nil, ErrExpired
	}
	// Bounds is a search, and too slow to repeat for every seat.
	statement := func(seat string, used events.Usage) Statement {
		s := Statement{Seat: seat, From: from, Until: until, Used: used, Reflection: l.reflection(seat, q.Window, at)}
		for _, c := range caps[seat] {
			if c.Window == q.Window {
				s.Gauges = append(s.Gauges, Gauge{Cap: c, Seat: seat, Used: c.Unit.Of(used), Until: until})
			}
		}
		return s
	}
	if q.Series > 0 {
		series := make([]Statement, q.Series)
		for i := range slices.Backward(series) {
			from, until = q.Window.Bounds(at, l.zone)
			series[i] = statement(q.Seat, l.Used(q.Seat, q.Window, at))
			at = from.Add(-time.Second)
		}
		return series, nil
	}
	if q.Seat != "" {
		return []Statement{statement(q.Seat, l.Used(q.Seat, q.Window, at))}, nil
	}
	used := make(map[string]events.Usage, len(caps))
	used[""] = events.Usage{}
	for seat := range caps {
		used[seat] = events.Usage{}
	}
	for day, next := q.Window.dates(dateOf(at, l.zone)); day < next; day++ {
		for seat, u := range l.days[day] {
			used[seat] = add(used[seat], u)
		}
	}
	all := make([]Statement, 0, len(used))
	for _, seat := range slices.Sorted(maps.Keys(used)) {
		all = append(all, statement(seat, used[seat]))
	}
	return all, nil
}
