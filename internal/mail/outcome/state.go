// Package outcome says what became of a mail: how far its work is, and what its reply says. Every interface asks this
// package and only chooses the words, so that they all agree.
//
// Start reading at state.go. Package jobinfo gathers a job's marks and background.
package outcome

import (
	"cmp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/projections"
)

// State says how far the work on a mail is. Callers of the API see these values.
type State string

// The states of work that goes on.
const (
	Queued    State = "queued" // it waits for a turn
	Working   State = "working"
	Waiting   State = "waiting"   // for a person
	Suspended State = "suspended" // its turn asked a seat or began a job, or a person answered it; other mail continues the work
)

// The states of work that has ended.
const (
	Done    State = "done"
	Stopped State = "stopped" // by a person or an erasure, or its job was cancelled or withdrawn
	Failed  State = "failed"  // it may have had effects before
	Parked  State = "parked"  // it has failed without a completion, so a person can have it tried again
)

// Of returns the state in which a turn left its work. An erasure removes c.Why, so a turn whose reply could not be
// stored counts as done afterwards.
func Of(c projections.Completion) State {
	if c.Next != "" {
		return Suspended
	}
	return OfLastTurn(c.Outcome, c.Why)
}

// OfLastTurn returns Done, Stopped or Failed for the completion that ends some work. A turn whose reply could not be
// stored is recorded as done, with a reason. Its sender has no answer, so the work has failed.
func OfLastTurn(recorded events.TurnOutcome, why string) State {
	switch {
	case recorded == events.OutcomeStopped:
		return Stopped
	case recorded != events.OutcomeDone || why != "":
		return Failed
	}
	return Done
}

// Reported returns the outcome that the API gives a completion. That of a suspended turn is done.
func Reported(c projections.Completion) events.TurnOutcome {
	if Of(c) == Failed {
		return events.OutcomeFailed
	}
	return c.Outcome
}

// afterAttempt has the endings of an attempt after which its mail is not tried again.
var afterAttempt = map[string]State{"completed": Done, "suspended": Suspended, "stopped": Stopped, "broke": Failed, "panicked": Failed}

// OfAttempt returns the state in which an attempt with that last step left its work, or "" if the mail is tried again.
// Steps are kept for longer than completions.
func OfAttempt(end events.TurnStep) State { return afterAttempt[end.Outcome] }

// idleJobs has the states of jobs in which nothing runs. A ready job waits for a turn, for hours if its seat is at a cap.
var idleJobs = map[events.JobState]State{events.JobWaiting: Waiting, events.JobReady: Queued, events.JobStuck: Failed}

// OfJob returns the state of work whose job is open. Work that waits for a time or for seats goes on by itself.
func OfJob(kind events.JobKind, s events.JobState) State {
	if job.GoesOnByItself(kind, s) {
		return Working
	}
	return cmp.Or(idleJobs[s], Working)
}

// JobResumedBy returns the id of the job that the mail with this id resumes, or "".
func JobResumedBy(mailID string) string {
	id, resumes := strings.CutSuffix(mailID, job.FinishedID(""))
	if _, isJob := events.JobKey(id); !resumes || !isJob {
		return ""
	}
	return id
}

// Settlement returns the completion of a mail, or else its record among the seat's newest parked mail, of which it reads
// limit. Both are nil while the work goes on, as it does after parked mail was replayed.
func Settlement(r projections.Reader, handle, id string, limit int) (*projections.Completion, *projections.Parked, error) {
	c, found, err := r.Completion(handle, id)
	if err != nil {
		return nil, nil, err
	}
	if found {
		return &c, nil, nil
	}
	page, err := r.Parked(handle, true, 0, limit)
	if err != nil {
		return nil, nil, err
	}
	if i := slices.IndexFunc(page.Items, func(p projections.Parked) bool { return p.EventID == id && !mailid.CameSecond(p.Reason) }); i >= 0 {
		if p := page.Items[i]; p.Decided == nil || p.Decided.How == projections.DecidedDropped {
			return nil, &p, nil
		}
	}

	return nil, nil, nil
}
