package job

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Overdue reports whether j has waited as long as it may. limit is that of a wait for a person, and 0 is none. Of takings,
// only an escalation without a reply has one, even if somebody has taken it up.
func Overdue(j Record, limit time.Duration, now time.Time) bool {
	if TraitsOf(j.Kind).Unattended {
		return j.State == events.JobWaiting && !j.Overdue && !j.Due.IsZero() && !now.Before(j.Due)
	}
	if j.Taking != nil && !unattended(j) {
		return false
	}
	return limit > 0 && Open(j) && j.State == events.JobWaiting && !now.Before(Deadline(j, limit))
}

// Deadline returns when j has waited for limit. The time in which nobody can approve it does not count.
func Deadline(j Record, limit time.Duration) time.Time {
	if j.ApproveAfter.After(j.Since) {
		return j.ApproveAfter.Add(limit)
	}

	return j.Since.Add(limit)
}

// Lapse ends the wait of j in nobody's name: a timer fires, an approval is denied, a question fails, and a conversation returns.
func Lapse(j Record, within string, now time.Time) Record {
	switch {
	case j.Kind == events.JobTimer:
		return fire(j, events.JobDone, now)
	case j.Kind == events.JobQuestions: // see OverdueMail
		j.Overdue = true
		return j
	case j.Taking != nil:
		return Return(j, "nobody answered within "+within, now)
	}

	j.Outcome, j.Why = events.JobFailed, "nobody answered within "+within
	if TraitsOf(j.Kind).Judged {
		j.Outcome, j.Why = events.JobDenied, "nobody decided within "+within
	}
	return Ready(ReleaseSandbox(j), now)
}
