package company

import (
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// standardTimes maps the zones that never have daylight saving time to the place that people mean by them.
var standardTimes = map[string]string{"EST": "America/New_York", "MST": "America/Denver", "GMT": "Europe/London"}

var invertedZone = lazy.Regexp(`^Etc/GMT([+-])([1-9]\d?)$`)

func warnOfZone(n strictyaml.Place, name string) {
	if place, fixed := standardTimes[name]; fixed {
		n.Warn(name+" has no daylight saving time, so in summer it is an hour off the clocks in "+place,
			"write "+place+" or another place; for a fixed offset, write UTC or a place that keeps one")
	}
	if m := invertedZone.FindStringSubmatch(name); m != nil {
		sign := map[string]string{"+": "-", "-": "+"}[m[1]]
		n.Warn(fmt.Sprintf("%s is UTC%s%s: the sign of these names is inverted", name, sign, m[2]), "write a place, such as Europe/Berlin")
	}
}

// warnOfCron takes a valid expression.
func warnOfCron(n strictyaml.Place, expr string) {
	fields := strings.Fields(expr)
	if len(fields) != 5 {
		return
	}
	minute, hour, day, weekday := fields[0], fields[1], fields[2], fields[4]
	// Every minute of a span, such as office hours, is plausible.
	if span := strings.Contains(hour, "-") && !strings.Contains(hour, "/"); unrestricted(minute) && !unrestricted(hour) && !span {
		n.Warn(strictyaml.Quote(expr)+" fires 60 times in each of its hours",
			"write "+strictyaml.Quote("0 "+strings.Join(fields[1:], " "))+" to fire once, or the minutes as 0-59")
	}
	// Crontab takes a field that begins with * for unrestricted. Following it would move schedules that run.
	if !unrestricted(day) && !unrestricted(weekday) && (day[0] == '*' || weekday[0] == '*') {
		n.Warn(strictyaml.Quote(expr)+" fires when either the day or the weekday matches; crontab would need both, since one begins with *",
			"write * for one of them and let the agent check the date; if either is meant, write a range in place of the *")
	}
}

func unrestricted(field string) bool {
	field = strings.TrimSuffix(field, "/1")
	return field == "*" || field == "?"
}

func warnOfEvery(n strictyaml.Place, d time.Duration) {
	const day, week = 24 * time.Hour, 7 * 24 * time.Hour
	const since = "counts from 1 January 1970 and ignores time zones"
	switch {
	case d < day:
	case d%week == 0:
		n.Warn(since+", so it fires on Thursdays at 00:00 UTC", `write cron, such as "0 9 * * mon"`)
	case d%day == 0:
		n.Warn(since+", so it fires at 00:00 UTC", `write cron, such as "0 9 * * *"`)
	default:
		n.Warn(since+", so its time of day drifts", `write cron, such as "0 9 * * *"`)
	}
}
