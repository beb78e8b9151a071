package job

import (
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Readers of stored records compare these texts, so they must not change.
const (
	// RunStopped is as RunFailed, for a run that people have called off.
	RunStopped = "the run was called off"

	takeUp      = ". To take this work up again, "
	stoppedLead = "The command was stopped, and nothing was pushed: "
	cancelledBy = "cancelled by "
)

// WhyCalledOff words the reason of a job that people on the forge no longer want. Such a job has not failed.
func WhyCalledOff(reason, howToGoOn string) string { return reason + takeUp + howToGoOn + "." }

// CanCallOff reports whether the command of j runs or is yet to start. A job that has a result is left to the checks before its
// push or its next launch, because their refusal keeps that result.
func CanCallOff(j Record) bool { return Runs(j) || ((j.Queued || LaunchDue(j)) && j.Result.IsZero()) }

// CallOff cancels j for a reason from WhyCalledOff.
func CallOff(j Record, why string, now time.Time) (_ Record, changed bool) {
	if !CanCallOff(j) {
		return j, false
	}

	lead := stoppedLead
	if j.Sandbox.Launch == 0 {
		lead = NotStartedReply
	}

	return End(j, events.JobCancelled, lead+why, now), true
}

// CalledOff reports whether CallOff has ended j. Its Failure is then meant for the forge, unlike that of any other job.
func CalledOff(j Record) bool {
	return j.End == events.JobCancelled && (strings.HasPrefix(j.Failure, stoppedLead) || strings.HasPrefix(j.Failure, NotStartedReply))
}

// WhyCancelled words the end of work that an operator has cancelled.
func WhyCancelled(by, reason string) string {
	if reason == "" {
		return cancelledBy + by
	}

	return cancelledBy + by + ": " + reason
}

// CancelledByOperator reports whether the verb Cancel, or the cancellation of its chain, has ended j.
func CancelledByOperator(j Record) bool {
	return j.End == events.JobCancelled && strings.HasPrefix(j.Failure, cancelledBy)
}
