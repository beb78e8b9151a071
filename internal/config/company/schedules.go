package company

import (
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/cron"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
)

// Limits of schedules.
const (
	maxSchedules    = 32 // of a role
	maxScheduleData = 64 << 10
	minEvery        = 5 * time.Second
	minCatchup      = 10 * time.Second
	// MaxCatchup bounds how late a schedule may fire. The completion ledger must remember mail for longer (K1).
	MaxCatchup = 24 * time.Hour
)

// Schedule sends a seat mail at fixed times.
type Schedule struct {
	Name string
	Timing
	Data         json.RawMessage
	Conversation string
	PostTo       string        // the Slack channel that gets the reply; "" for none
	Catchup      time.Duration // how late it may still fire; 0 for the default, which depends on the period
}

// Timing says when a schedule is due: at the times of Cron in Timezone, or at each multiple of Every.
type Timing struct {
	Cron     string
	Timezone string // the company's, unless the schedule has its own; "" for UTC
	Every    time.Duration
}

// Schedule returns a seat's schedule with that name.
func (c Company) Schedule(handle, name string) (Schedule, bool) {
	role, _ := c.Role(handle)
	for _, s := range role.Schedules {
		if s.Name == name {
			return s, true
		}
	}
	return Schedule{}, false
}

// Location returns the company's time zone.
func (c Company) Location() *time.Location {
	zone, err := cron.Zone(c.Timezone)
	if err != nil { // Parse refuses such a name
		return time.UTC
	}
	return zone
}

func readTimezone(n strictyaml.Place) string {
	name, ok := n.Text()
	zone, err := cron.Zone(name)
	switch {
	case !ok:
	case err != nil || name == "":
		n.Refuse(strictyaml.Quote(name)+" is not a known time zone", "write an IANA name, such as Europe/Berlin, America/New_York or UTC")
	case zone != time.UTC:
		name = zone.String()
		warnOfZone(n, name)
	}
	return name
}

// inheritTimezone gives the company's zone to the cron schedules that have none.
func (c *Company) inheritTimezone() {
	for _, role := range c.Roles {
		for i, s := range role.Schedules {
			if s.Cron != "" && s.Timezone == "" {
				role.Schedules[i].Timezone = c.Timezone
			}
		}
	}
}

func readSchedules(n strictyaml.Place, role Role) []Schedule {
	list, _ := n.List(maxSchedules)
	var schedules []Schedule
	lines := map[string]int{}
	for _, one := range list {
		schedules = append(schedules, readSchedule(one, role, lines))
	}
	return schedules
}

// readSchedule reads one schedule. lines has the line of each name so far.
func readSchedule(n strictyaml.Place, role Role, lines map[string]int) Schedule {
	s := Schedule{Data: json.RawMessage("{}")}
	fields, ok := n.Fields("name", "cron", "every", "timezone", "data", "conversation", "post_to", "catchup")
	if !ok {
		return s
	}
	if at, ok := fields.Require("name", "write name: and one such as daily-report"); ok {
		if s.Name, ok = at.Text(); ok {
			checkTriggerName(at, s.Name)
			if first, twice := lines[s.Name]; twice {
				at.Refuse(fmt.Sprintf("%s is used twice, at line %d and line %d", strictyaml.Quote(s.Name), first, at.Line()), "give each schedule of a role its own name")
			}
			lines[s.Name] = at.Line()
		}
	}
	s.Timing = readTiming(n, fields)
	if at, ok := fields.Get("data"); ok {
		s.Data, _ = at.JSON(maxScheduleData)
	}
	if at, ok := fields.Get("conversation"); ok {
		s.Conversation, _ = at.Text()
		line(at, s.Conversation, events.MaxMailText)
	}
	if at, ok := fields.Get("post_to"); ok {
		s.PostTo = readPostTo(at, role)
	}
	if at, ok := fields.Get("catchup"); ok {
		if s.Catchup, ok = at.Duration(); ok && (s.Catchup < minCatchup || s.Catchup > MaxCatchup) {
			at.Refuse(strictyaml.ShortDuration(s.Catchup)+" is not between 10s and 24h", "write how late the schedule may still fire, such as 1h")
		}
	}
	return s
}

func readTiming(n strictyaml.Place, fields strictyaml.Map) (t Timing) {
	if at, ok := fields.Get("timezone"); ok {
		t.Timezone = readTimezone(at)
	}
	expr, hasCron := fields.Get("cron")
	every, hasEvery := fields.Get("every")
	switch {
	case hasCron && hasEvery:
		n.Refuse("has both cron and every", "keep one of them")
	case hasCron:
		t.Cron = readCron(expr)
	case hasEvery:
		d, ok := every.Duration()
		if ok && d < minEvery {
			every.Refuse(strictyaml.ShortDuration(d)+" is too short", "write 5s or more")
		}
		warnOfEvery(every, d)
		if at, ok := fields.Get("timezone"); ok {
			at.Warn("has no effect on every", "remove it, or write cron")
		}
		t = Timing{Every: d}
	default:
		n.Refuse("has neither cron nor every", `write cron: "0 9 * * mon-fri" or every: 10m`)
	}
	return t
}

func readCron(n strictyaml.Place) string {
	expr, ok := n.Text()
	switch _, err := cron.Parse(expr, time.UTC); {
	case !ok:
	case errors.Is(err, cron.ErrNever):
		n.Refuse(strictyaml.Quote(expr)+" never fires", "write a day that the month has")
	case err != nil:
		n.Refuse(fmt.Sprintf("%s is not a cron expression: %v", strictyaml.Quote(expr), err), `write minute, hour, day, month and weekday, such as "0 9 * * mon-fri"`)
	case !cron.IsMacro(expr):
		warnOfCron(n, expr)
	}
	return expr
}

func checkTriggerName(n strictyaml.Place, name string) {
	if events.ValidHandle(name) == nil {
		return
	}
	fix := "write one such as daily-report"
	if slug := slugOf(name); slug != "" {
		fix = "write " + slug
	}
	n.Refuse(strictyaml.Quote(name)+" is not a name: a name is "+TokenRule, fix)
}
