// Package schedule sends seats the mail of their schedules.
//
// The mail of a due time has a fixed id, and is sent before the due time is recorded. A crash in between, or a
// second scheduler, repeats only the mail, which the completion ledger drops.
//
// The last record names the previous mail, unless a scheduler stopped between the two writes, so a scheduler
// searches the inbox when a due time has no record. It sends nothing if deciding has taken half a lease TTL,
// since another may have taken over.
package schedule

import (
	"encoding/json"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/cron"
)

// Bounds of the default catch-up window.
const (
	minDefaultCatchup = 2 * time.Minute
	maxDefaultCatchup = 2 * time.Hour
)

// Timetable returns the due times of a schedule.
func Timetable(t company.Timing) (cron.Timetable, error) {
	if t.Every > 0 {
		return cron.Every(t.Every), nil
	}
	zone, err := cron.Zone(t.Timezone)
	if err != nil {
		return cron.Timetable{}, err
	}
	return cron.Parse(t.Cron, zone)
}

// Mail returns a schedule's mail. The caller sets its time and source.
func Mail(handle string, s company.Schedule, id string) events.Mail {
	return events.Mail{
		Handle: handle, Mailbox: events.Inbox, ID: id, Type: events.TaskAssigned, Conversation: s.Conversation, Data: s.Data,
		Baggage: events.Baggage{ReplyTo: company.ReplyAddress(s.PostTo)},
	}
}

// Retry returns the data with which mail is tried again under c, or why it is not. The mail of a due time follows its schedule,
// and all other mail stays as it is.
func Retry(c company.Company, m events.Mail) (data json.RawMessage, outdated string) {
	name := events.ScheduleOf(m.ID)
	if _, seated := c.Role(m.Handle); !seated || m.Actor != "" || !isDueMail(name, m.ID) {
		return m.Data, ""
	}

	s, found := c.Schedule(m.Handle, name)
	switch {
	case !found:
		return m.Data, "its schedule was removed"
	case company.ReplyAddress(s.PostTo) != m.Baggage.ReplyTo: // what the new data brings is not for the old readers
		return m.Data, "the post_to of its schedule has changed"
	default:
		return s.Data, ""
	}
}

func mailID(name string, due time.Time) string {
	return events.ScheduleMailID(name, due.UTC().Format(time.RFC3339Nano))
}

// isDueMail reports whether an id is that of a due time of the schedule. Mail that an operator sends by hand has another.
func isDueMail(name, id string) bool {
	occasion, ours := strings.CutPrefix(id, events.ScheduleMailID(name, ""))
	_, err := time.Parse(time.RFC3339Nano, occasion)
	return ours && err == nil
}

// situation is what decides about one due time.
type situation struct {
	late    time.Duration
	catchup time.Duration // 0 for the default
	period  time.Duration // until the next due time
	paused  bool
	busy    bool
}

func (s situation) outcome() events.FireOutcome {
	if s.catchup == 0 {
		s.catchup = min(max(s.period/2, minDefaultCatchup), maxDefaultCatchup)
	}
	switch {
	case s.late > s.catchup:
		return events.FireSkippedCatchup
	case s.paused:
		return events.FireSkippedPaused
	case s.busy:
		return events.FireSkippedBusy
	}
	return events.FireSent
}

// trustedNow bounds the local time by the broker's newest timestamp. A node whose clock is far ahead would
// otherwise record due times of the future, and silence the schedule until then.
func trustedNow(local, broker time.Time, ttl time.Duration) time.Time {
	if local.Sub(broker) > ttl {
		return broker
	}
	return local
}
