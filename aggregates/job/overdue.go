package job

import (
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Overdue reports whether j has waited for a person as long as it may. A limit of 0 is none. Of takings, only an
// escalation without a reply has one, even if somebody has taken it up.
func Overdue(j Record, limit time.Duration, now time.Time) bool {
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

// Lapse ends the wait of j in nobody's name: an approval is denied, a question fails, and a conversation returns.
func Lapse(j Record, within string, now time.Time) Record {
	if j.Taking != nil {
		return Return(j, "nobody answered within "+within, now)
	}
	j.Outcome, j.Why = events.JobFailed, "nobody answered within "+within
	if TraitsOf(j.Kind).Judged {
		j.Outcome, j.Why = events.JobDenied, "nobody decided within "+within
	}
	return Ready(ReleaseSandbox(j), now)
}
