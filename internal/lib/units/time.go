package units

import (
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// timePattern splits an upper-case time into date, clock and zone. Of zone
// names it takes only UTC and GMT, or one that follows its offset: the others
// are ambiguous.
var timePattern = lazy.Regexp(`^(\d{4}[-/]\d\d?[-/]\d\d?|TODAY|YESTERDAY|TOMORROW)?` +
	`(?:(?:^|T|,? | AT )(\d\d?(?::\d\d){0,2}(?:[.,]\d+)?(?: ?[AP]M)?))?` +
	` ?(?:(Z|UTC|GMT)|([+-]\d\d(?::?\d\d)?)(?: [A-Z]{3,5})?)?$`)

// Time parses a point in time: a date, a time of day or both, with or without
// an offset; "now", "today", "yesterday" or "tomorrow"; "in 2h"; or "5m ago",
// for which 5m is short. A missing date or zone is that of now.
func Time(s string, now time.Time) (time.Time, error) { return parseTime(s, now, false) }

// PastTime is like Time, but a time of day alone is its most recent occurrence.
func PastTime(s string, now time.Time) (time.Time, error) { return parseTime(s, now, true) }

func parseTime(s string, now time.Time, past bool) (time.Time, error) {
	text := squeeze(s)
	if d, ok := relative(text); ok {
		return now.Add(d), nil
	}
	parts := timePattern.FindStringSubmatch(strings.ToUpper(text))
	if parts == nil || parts[1]+parts[2] == "" {
		return time.Time{}, &ParseError{s, "time", `write one such as "2026-03-01 09:00", 2026-03-01T09:00:00Z or "5m ago"`}
	}
	zoneOK := true
	if zone := parts[3] + parts[4]; zone != "" {
		var t time.Time
		t, zoneOK = firstLayout(zone, "Z07:00", "-0700", "-07", "MST")
		now = now.In(t.Location())
	}
	date, dateOK := parseDate(parts[1], now)
	clock, clockOK := firstLayout(strings.ReplaceAll(parts[2], " ", ""), "", "15:04", "15:04:05", "3PM", "3:04PM", "3:04:05PM")
	if !zoneOK || !dateOK || !clockOK {
		return time.Time{}, &ParseError{s, "time", `write year, month, day, hour and minute, such as "2026-03-01 09:00"`}
	}
	on := func(day int) time.Time {
		return time.Date(date.Year(), date.Month(), day, clock.Hour(), clock.Minute(), clock.Second(), clock.Nanosecond(), now.Location())
	}
	t := on(date.Day())
	if past && parts[1] == "" && t.After(now) {
		t = on(date.Day() - 1)
	}
	switch {
	case parts[2] == "" && t.Day() != date.Day(): // the clocks skip midnight
		_, t = t.ZoneBounds()
	case parts[2] != "" && (t.Hour() != clock.Hour() || t.Minute() != clock.Minute() || repeated(t)):
		return time.Time{}, &ParseError{s, "time", "the clocks change then, so add an offset such as " + t.Format("-07:00")}
	}
	return t, nil
}

// repeated reports whether the clocks show t twice, because they are set back.
func repeated(t time.Time) bool {
	_, offset := t.Zone()
	for _, d := range []time.Duration{-day, day} {
		_, other := t.Add(d).Zone()
		if _, then := t.Add(time.Duration(offset-other) * time.Second).Zone(); other != offset && then == other {
			return true
		}
	}
	return false
}

// relative returns how far after now a time such as "in 2h" or "5m ago" lies.
func relative(s string) (time.Duration, bool) {
	sign := time.Duration(-1)
	switch {
	case strings.EqualFold(s, "now"):
		return 0, true
	case strings.HasPrefix(s, "in "):
		s, sign = s[len("in "):], 1
	case strings.HasPrefix(s, "-"):
		s = s[1:]
	default:
		s = strings.TrimSuffix(s, " ago")
	}
	d, err := Duration(s)
	return sign * d, err == nil && d > 0
}

func parseDate(s string, now time.Time) (time.Time, bool) {
	if days, ok := map[string]int{"": 0, "TODAY": 0, "YESTERDAY": -1, "TOMORROW": 1}[s]; ok {
		return time.Date(now.Year(), now.Month(), now.Day()+days, 0, 0, 0, 0, time.UTC), true
	}
	return firstLayout(s, "2006-1-2", "2006/1/2")
}

func firstLayout(s string, layouts ...string) (time.Time, bool) {
	for _, layout := range layouts {
		if t, err := time.ParseInLocation(layout, s, time.UTC); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}
