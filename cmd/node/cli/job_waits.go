package cli

import (
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/graph/model"
)

// withoutWaits returns a query about jobs for a node of the release before timers.
func withoutWaits(query string) string { return strings.Replace(query, jobWaits, "", 1) }

// describeQuestions says in one line how far a job's questions to seats have got.
func describeQuestions(questions []*model.JobQuestion) string {
	var seats []string
	answered := 0
	for _, q := range questions {
		if q.ReplyText != nil {
			answered++
		} else if q.Failed == nil {
			seats = append(seats, q.To)
		}
	}

	about := fmt.Sprintf("%d of %d answered", answered, len(questions))
	if len(seats) > 0 {
		about += "; missing: " + strings.Join(seats, ", ")
	}

	return about
}

// addWait adds the rows of a job that waits for a time or for seats.
func addWait(add func(name, value string), j model.Job) {
	if j.Due != nil {
		add("due", utc(j.Due))
	}
	for _, q := range j.Questions {
		add("asked", q.To+": "+q.Question)
		switch {
		case q.ReplyText != nil:
			add("  reply", *q.ReplyText)
		case q.Failed != nil:
			add("  failed", *q.Failed)
		default:
			add("  reply", "none has come")
		}
	}

	if j.Kind == model.JobKindTimer && j.State == model.JobStateWaiting {
		add("note", "`tenure job answer "+j.ID+" TEXT` ends the wait early")
	}
}
