package job

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Publishing begins the Why of a job whose command has succeeded, until its work is in a pull request.
const Publishing = "publishes its work"

const (
	// publishFor is how long one holder keeps trying to publish a launch.
	publishFor      = 24 * time.Hour
	maxPublishPause = 5 * time.Minute
)

// PublishAgain returns the pause before the next try at publishing, which has been failing for some time on this holder. The
// pause grows, because each try can fetch a bundle and store an attestation.
func PublishAgain(failing time.Duration) (pause time.Duration, again bool) {
	return min(failing/4, maxPublishPause), failing < publishFor
}

// beginPublishing keeps the result of a launch that has worked on an issue. The job keeps its sandbox, which has the commits.
// A question becomes the result, because a comment will answer it.
func beginPublishing(j Record, e Exit, now time.Time) Record {
	j.Since = now
	j.ExitCode = e.Code
	j.Result = Text(cmp.Or(e.Question, e.Result))
	j.Asked = e.Question != ""
	j.Push.Due = true
	j.Why = Publishing

	return j
}

// Published ends the publishing of j. declined says why it was cut short, and is "" if it was not.
func Published(j Record, declined string, now time.Time) Record {
	j = Ready(ReleaseSandbox(j), now)
	j.Outcome = events.JobDone
	if declined != "" {
		j.Outcome = events.JobFailed
	}

	j.Why = events.Shorten(describePush(j.Push, declined), maxWhy)
	if saved := j.Checkpoint.Continued; declined == "" && !saved.IsZero() { // reviewers see neither the job nor its steps
		j.Why += " The run went on from the work that was saved at " + saved.UTC().Format("15:04:05 UTC on 2 January") + "."
	}

	return sayKept(j)
}

// Redo queues j again because its work cannot be pushed any more, or fails it if its retries are used up. It keeps its result
// for Refuse.
func Redo(j Record, why string, now time.Time) Record {
	if j.Lost >= j.Spec.Retries {
		return Published(j, why+", and sandbox.retries allows no further launch", now)
	}

	j.Lost++

	return Enqueue(ReleaseSandbox(stopWaiting(j)), now)
}

// The leads of Refuse.
const (
	NotStarted        = "the command was not started: "
	NotStartedBecause = "the command was not started, because "
	NotStartedReply   = "The command was not started: " // as a comment begins
)

// Refuse fails j, whose next launch does not start, and keeps the log of its last one. lead stands before the reason unless this was
// a retry. Then the text describes the whole job, which also keeps what the command has printed.
func Refuse(j Record, lead, reason string, now time.Time) Record {
	hasRun := j.Lost > 0 && (j.ExitCode != nil || !j.Result.IsZero())
	switch {
	case hasRun:
		lead = "The command has run, but its work could not be pushed, and it cannot run again: "
	case j.Lost > 0:
		lead = "An earlier launch was lost, and the command cannot run again: "
	case j.Sandbox.Launch > 0 && lead == NotStartedBecause:
		lead = "the command was not started again, because "
	}

	refused := Finish(j, Exit{Outcome: events.JobFailed, Why: lead + reason}, now)
	refused.Log = j.Log
	if hasRun {
		refused.Result = j.Result
		refused.ExitCode = j.ExitCode
	}

	return refused
}

func describePush(p events.JobPush, declined string) string {
	pushed := fmt.Sprintf("Pushed %s to `%s`", p.New, strings.TrimPrefix(p.Ref, "refs/heads/"))
	switch {
	case declined == "" && p.Pushed:
		return pushed + "."
	case declined == "":
		return "The command made no change, so nothing was pushed."
	case p.Pushed:
		return pushed + ", but did not open a pull request: " + declined
	case p.New != "": // an attempt whose answer was lost may have arrived
		return fmt.Sprintf("The push of %s was given up: %s", p.New, declined)
	}

	return "Nothing was pushed: " + declined
}

// A DeclinedError says why work on a repository must not go on. Why becomes part of the job's reply.
type DeclinedError struct{ Why string }

func (e *DeclinedError) Error() string { return e.Why }
