package notify

import (
	"github.com/seat-tenure/tenure/internal/job"
)

const (
	// How many totals, and how many earlier calls, a message about one job has. The page has all.
	maxTotalsSent  = 6
	maxEarlierSent = 3
)

// earlierLines describes each call in a line. The arguments come last, because a stranger may have chosen them.
func earlierLines(calls []job.EarlierCall, timezone string) (all []string) {
	for _, c := range calls {
		line := localTime(c.At, timezone) + ", " + c.Outcome
		if c.Arguments != "" {
			line += ": " + c.Arguments
		}
		all = append(all, line)
	}
	return all
}
