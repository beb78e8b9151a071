// Package cron computes when a schedule is due. It never reads the clock.
package cron

import (
	"errors"
	"fmt"
	"strings"
	"time"

	gocron "github.com/netresearch/go-cron"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// ErrNever is returned by Parse for a valid expression that matches no date, such as 30 February.
var ErrNever = errors.New("it never fires")

// parser combines day of month and weekday so that either may match. Unlike crontab, it does so for a step such as */2
// too; stored schedules rely on that. Leap days can be eight years apart.
//
// The library stays at 0.15. Version 0.19 refuses ranges such as 24-6, and gives others, such as fri-mon/2, other days.
// A stored company with such a schedule must still be read, and must keep its times.
var parser = gocron.MustNewParser(gocron.Minute | gocron.Hour | gocron.Dom | gocron.Month | gocron.Dow | gocron.DowOrDom).WithMaxSearchYears(9)

// listItem is crontab's syntax. The library reads "*-5" as "*" and "," as nothing, and answers L and # with the names
// of its options.
var listItem = lazy.Regexp(`^([*?]|` + value + `(-` + value + `)?)(/\d+)?$`)

const value = `(\d+|sun|mon|tue|wed|thu|fri|sat|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)`

// macros are crontab's names for common expressions.
var macros = map[string]string{
	"@hourly": "0 * * * *", "@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@weekly": "0 0 * * 0",
	"@monthly": "0 0 1 * *", "@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *",
}

// IsMacro reports whether expr has the form of a name such as @daily.
func IsMacro(expr string) bool { return strings.HasPrefix(strings.TrimSpace(expr), "@") }

// A Timetable is an endless sequence of due times.
type Timetable struct {
	every time.Duration

	fields gocron.Schedule // matches wall-clock readings, which it is given as UTC
	zone   *time.Location
	hourly bool // the hour field is *
}

// Every returns the timetable of the multiples of d since the Unix epoch. d must be positive.
func Every(d time.Duration) Timetable { return Timetable{every: d, zone: time.UTC} }

// Parse returns the timetable of a five-field crontab expression, or of a macro such as @daily, in a zone.
//
// If the hour field is *, the timetable follows real time through clock changes. Otherwise a local time that
// occurs twice is due on its first pass, and skipped times are due once, at the end of the gap.
func Parse(expr string, zone *time.Location) (Timetable, error) {
	if IsMacro(expr) {
		if expr = macros[strings.ToLower(strings.TrimSpace(expr))]; expr == "" {
			return Timetable{}, errors.New("the names are @hourly, @daily, @weekly, @monthly and @yearly")
		}
	}
	fields := strings.Fields(expr)
	switch {
	case strings.Contains(expr, "="):
		return Timetable{}, errors.New("a time zone belongs in the key timezone")
	case len(fields) != 5:
		return Timetable{}, fmt.Errorf("it needs 5 fields, and has %d", len(fields))
	}
	for i, field := range fields {
		fields[i] = normalize(i, field)
		for item := range strings.SplitSeq(fields[i], ",") {
			if !listItem.MatchString(item) {
				return Timetable{}, fmt.Errorf("%q has something other than *, numbers, names such as mon or jan, ranges and steps", field)
			}
		}
	}
	parsed, err := parser.Parse("TZ=UTC " + strings.Join(fields, " "))
	if err != nil {
		return Timetable{}, err
	}
	if parsed.Next(time.Unix(0, 0)).IsZero() {
		return Timetable{}, ErrNever
	}
	return Timetable{fields: parsed, zone: zone, hourly: fields[1] == "*"}, nil
}

// normalize rewrites common spellings of field i that the library refuses: a step of one whole hour, day or year,
// and full names.
func normalize(i int, field string) string {
	switch {
	case i == 0 && field == "*/60", i == 1 && field == "*/24":
		return "0"
	case i == 3 && field == "*/12":
		return "1"
	}
	field = strings.ToLower(field)
	shorten := func(name fmt.Stringer) {
		full := strings.ToLower(name.String())
		field = strings.ReplaceAll(field, full, full[:3])
	}
	for month := time.January; i == 3 && month <= time.December; month++ {
		shorten(month)
	}
	for day := time.Sunday; i == 4 && day <= time.Saturday; day++ {
		shorten(day)
	}
	return field
}

// Next returns the first due time after t, in UTC.
func (tt Timetable) Next(t time.Time) time.Time {
	if tt.every > 0 {
		// Truncate counts from year 1, so shift by where the Unix epoch lies in its interval.
		epoch := time.Unix(0, 0)
		shift := epoch.Sub(epoch.Truncate(tt.every))
		return t.Add(-shift).Truncate(tt.every).Add(shift).Add(tt.every).UTC()
	}
	// The library assumes that clocks change by an hour, and not at midnight. So it is only asked about one
	// period of constant offset at a time.
	for from := t.UTC().Truncate(time.Second).Add(time.Second); ; {
		start, end := tt.period(from)
		offset := tt.offset(from)
		wall := from.Add(offset)
		if !tt.hourly && !start.IsZero() {
			// Continue from the reading at which the clock was changed: that takes in a gap, and leaves out a repeat.
			if changedAt := start.Add(tt.offset(start.Add(-time.Second))); from.Equal(start) || changedAt.After(wall) {
				wall = changedAt
			}
		}
		switch due := tt.fields.Next(wall.Add(-time.Second)).Add(-offset); {
		case due.Before(from):
			return from
		case end.IsZero() || due.Before(end):
			return due
		}
		from = end
	}
}

// period returns bounds around t within which the zone's offset is constant. A zero time is no bound.
func (tt Timetable) period(t time.Time) (start, end time.Time) {
	start, end = t.In(tt.zone).ZoneBounds()
	if !end.IsZero() && !end.After(t) { // ZoneBounds can end a leap year a day early
		end = end.Add(24 * time.Hour)
	}
	return start.UTC(), end.UTC()
}

func (tt Timetable) offset(t time.Time) time.Duration {
	_, seconds := t.In(tt.zone).Zone()
	return time.Duration(seconds) * time.Second
}

// In returns t in the timetable's zone.
func (tt Timetable) In(t time.Time) time.Time { return t.In(tt.zone) }

// Between returns the newest due time in (after, until], and how many there are.
func (tt Timetable) Between(after, until time.Time) (newest time.Time, count int) {
	due := tt.Next(after)
	if tt.every > 0 && !due.After(until) {
		more := until.Sub(due) / tt.every
		return due.Add(more * tt.every), int(more) + 1
	}
	for ; !due.After(until); due = tt.Next(due) {
		newest, count = due, count+1
	}
	return newest, count
}
