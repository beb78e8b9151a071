package events

import (
	"errors"
	"strings"
	"time"
)

// Views do not follow these subjects: retention purges them, and an index of them would only grow.
const atSchedule = "fleet.schedule.{Handle}.{Name}"

// Schedule is the subject of what became of one schedule's due times.
func (s Subjects) Schedule(handle, name string) string { return s.at(atSchedule, handle, name) }

// FireOutcome says what became of a due time.
type FireOutcome string

// Outcomes of a due time.
const (
	FireSent           FireOutcome = "sent"
	FireSkippedCatchup FireOutcome = "skipped_catchup" // it was too late
	FireSkippedPaused  FireOutcome = "skipped_paused"
	FireSkippedBusy    FireOutcome = "skipped_busy" // the previous mail still waits or runs
)

// ScheduleFired records what became of a schedule's newest due time. It is written after the mail.
type ScheduleFired struct {
	Handle  string      `json:"-"`
	Name    string      `json:"name"`
	Due     time.Time   `json:"due"`
	Outcome FireOutcome `json:"outcome"`
	Missed  int         `json:"missed"`             // due times between the previous record and this one
	MailSeq uint64      `json:"mail_seq,omitempty"` // of the schedule's newest mail, which a skip carries forward
	Kept
}

func (e ScheduleFired) validate() error {
	if e.Due.IsZero() {
		return errors.New("due is missing")
	}
	return errors.Join(present("name", e.Name), present("outcome", string(e.Outcome)))
}

const scheduleMailPrefix = "schedule:"

// ScheduleMailID returns the id of the mail that a schedule sends on some occasion, such as a due time.
func ScheduleMailID(name, occasion string) string { return scheduleMailPrefix + name + ":" + occasion }

// ScheduleOf returns the schedule that a mail's id names, or "".
func ScheduleOf(mailID string) string {
	rest, is := strings.CutPrefix(mailID, scheduleMailPrefix)
	if name, _, found := strings.Cut(rest, ":"); is && found {
		return name
	}
	return ""
}
