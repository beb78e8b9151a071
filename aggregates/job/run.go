package job

import (
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// WhyAnswered declines a job without a reply, since the first is there already.
const WhyAnswered = "the bot has already answered this"

// WhyOutdated declines a round for failed checks that nobody needs any more. That is no failure of a run.
const WhyOutdated = "the branch has changed since these checks failed"

// RunFailed is the text of a turn's last step if its completion says that the run has failed. Steps outlast the completion, and
// readers compare this text, so it must not change.
const RunFailed = "the run has failed"

// IsRepeat reports whether j was declined with WhyAnswered.
func IsRepeat(j Record) bool {
	return j.Outcome == events.JobFailed && strings.HasSuffix(j.Why, WhyAnswered)
}

// RunOf returns what came of the command of j, once that has a result.
func RunOf(j Record) events.TurnRun {
	needless := IsRepeat(j) || strings.HasSuffix(j.Why, WhyOutdated)
	stopped := CalledOff(j) || (j.Outcome == events.JobFailed && strings.Contains(j.Why, takeUp))

	return events.TurnRun{
		Failed:  j.Kind == events.JobSandbox && j.Outcome != events.JobDone && !needless && !stopped,
		Stopped: j.Kind == events.JobSandbox && stopped,
		Opened:  j.Push.PullRequest != "" && (j.Push.Old == "" || IsProposal(j)),
	}
}

// AsksOnIssue reports whether the reply of j is a question. Later work of its conversation may have answered it.
func AsksOnIssue(j Record) bool {
	return j.Asked && j.Outcome == events.JobDone && j.End == events.JobCompleted
}

// Ran returns how long the launches of j have run, the running one included. It is 0 unless all of them were timed.
func Ran(j Record, now time.Time) time.Duration {
	if !Runs(j) || (j.Ran == 0 && j.Sandbox.Launch > 1) {
		return j.Ran.Duration()
	}

	running := now.Sub(j.Since)
	if j.Spec != nil && j.Spec.Timeout > 0 { // its end may be recorded much later, if no node held the seat
		running = min(running, j.Spec.Timeout.Duration())
	}

	return j.Ran.Duration() + max(running, time.Millisecond)
}
