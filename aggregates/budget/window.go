// Package budget counts what agents spend and decides whether they may spend more. It is pure: a Ledger is a fold of
// the stream USAGE, and all times are the broker's, passed in. Nothing here is safe for concurrent use.
//
// Start reading at ledger.go. Package meter records what a node spends and holds its agents to the caps, and package
// allowance decides how much a stranger may use.
package budget

import (
	"sort"
	"time"
)

// Window is a period of the company's calendar.
type Window int

// Windows start at midnight, on Monday and on the first.
const (
	Day Window = iota
	Week
	Month
)

// Windows lists them all.
var Windows = [...]Window{Day, Week, Month}

func (w Window) String() string { return [...]string{"day", "week", "month"}[w] }

// Bounds returns the start of the window that contains t, and the start of the next.
func (w Window) Bounds(t time.Time, zone *time.Location) (from, until time.Time) {
	first, next := w.dates(dateOf(t, zone))
	return first.start(zone), next.start(zone)
}

func (w Window) dates(d date) (first, next date) {
	switch t := d.utc(); w {
	case Week:
		first = d - date(t.Weekday()+6)%7
		return first, first + 7
	case Month:
		first = d - date(t.Day()-1)
		return first, dateOf(first.utc().AddDate(0, 1, 0), time.UTC)
	default:
		return d, d + 1
	}
}

// date is a calendar day, counted from 1 January 1970. Unlike time, it has no daylight saving.
type date int64

const secondsPerDay = 24 * 60 * 60

func dateOf(t time.Time, zone *time.Location) date {
	y, m, d := t.In(zone).Date()
	return date(time.Date(y, m, d, 0, 0, 0, 0, time.UTC).Unix() / secondsPerDay)
}

func (d date) utc() time.Time { return time.Unix(int64(d)*secondsPerDay, 0).UTC() }

// start returns the first instant of the day. It searches, because some zones skip midnight or have it twice.
func (d date) start(zone *time.Location) time.Time {
	earliest := d.utc().Add(-24 * time.Hour)
	at := func(minute int) time.Time { return earliest.Add(time.Duration(minute) * time.Minute) }
	return at(sort.Search(48*60, func(minute int) bool { return dateOf(at(minute), zone) >= d })).In(zone)
}
