package job

import (
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// whyNoRetry says why j cannot be retried and, after a run that has failed, how to start another.
func whyNoRetry(j Record) string {
	const why = "only a stuck job can be retried"

	switch {
	case j.State != events.JobEnded || !RunOf(j).Failed:
		return why
	case j.Schedule != "":
		return why + "; to try again, run `tenure schedule run " + j.Handle + " " + j.Schedule + "`"
	case j.Spec != nil && j.Spec.Repository != nil && strings.Contains(j.Conversation, "#"):
		if j.Spec.Repository.Mention {
			return why + "; to try again, write a comment on its issue that mentions the bot"
		}

		return why + "; to try again, write a comment on its issue"
	default:
		return why + "; to try again, send its mail again with a new id"
	}
}
