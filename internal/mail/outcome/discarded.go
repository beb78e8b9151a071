package outcome

import (
	"encoding/json"

	"github.com/seat-tenure/tenure/events"
)

const (
	// ChangesDiscarded is what every reader is told of a run whose changes were dropped.
	ChangesDiscarded = "The changes to the repository were discarded."
	// HowToKeepChanges follows it for those who can change the company file.
	HowToKeepChanges = "With repository.propose, such changes get a pull request."
)

// Discarded reports whether a reply of the runner sandbox says that its run's changes were dropped. Other agents may use that
// key for something else, so the reply must also have the outcome of a run.
func Discarded(reply json.RawMessage) bool {
	var run struct {
		Outcome   events.JobOutcome
		Discarded bool
	}
	if json.Unmarshal(reply, &run) != nil || !run.Discarded {
		return false
	}

	return run.Outcome == events.JobDone || run.Outcome == events.JobFailed || run.Outcome == events.JobTimeout || run.Outcome == events.JobLost
}
