package job

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// ProposalBranch returns the branch of a job that has no issue.
func ProposalBranch(handle, jobID string) string { return "tenure/" + handle + "/" + jobID }

// IsProposal reports whether the work of j is to be pushed although it has no issue, as repository.propose asks. The job's
// first launch decides that for all of them.
func IsProposal(j Record) bool { return j.Push.Ref == "refs/heads/"+ProposalBranch(j.Handle, j.ID()) }

// PushesBeforeAsking reports whether j, which publishes, is to wait for an answer afterwards. Its next launch continues on
// the branch, and the pull request is opened after the last.
func PushesBeforeAsking(j Record) bool { return IsProposal(j) && j.Asked }

// LastLaunchAsked reports whether the newest launch of j has ended with a question to be answered through Tenure.
func LastLaunchAsked(j Record) bool {
	return len(j.Exchanges) > 0 && LastExchange(j).Launch == j.Sandbox.Launch
}

// AskAfterPush makes j wait for the answer to the question that is its result. Only mail past mailEnd can give it.
func AskAfterPush(j Record, mailEnd uint64, now time.Time) Record {
	j = ReleaseSandbox(stopWaiting(j))
	asked := events.JobExchange{Launch: j.Sandbox.Launch, Question: j.Result}
	if j.Push.Old == "" {
		asked.Start = j.Push.Start
	}
	j.Exchanges = append(slices.Clip(j.Exchanges), asked)
	j.AnswerAfter = mailEnd

	j.Asked = false
	j.Result = events.JobData{}
	j.ExitCode = nil
	j.Checkpoint = events.JobCheckpoint{Inherited: j.Checkpoint.Inherited, From: j.Checkpoint.From} // the branch has that work now

	return Wait(j, now)
}

// Proposed is Published for a proposal, whose reply is not posted on its pull request.
func Proposed(j Record, declined string, now time.Time) Record {
	j = Published(j, declined, now)
	j.Asked = false

	switch {
	case declined != "":
	case j.Push.PullRequest == "": // the mail may have been a mere question
		j.Why = ""
	case j.Push.Pushed:
		j.Why = events.Shorten(j.Why+" The pull request is "+j.Push.PullRequest, maxWhy)
	default:
		j.Why = events.Shorten("The pull request is "+j.Push.PullRequest, maxWhy)
	}

	return j
}

// whereWorkIs returns the paragraph that names the branch of a proposal that has failed or was cancelled, since no pull request
// may lead to it. It returns "" if nothing can have been pushed, or if why names the branch already.
func whereWorkIs(j Record, why string) string {
	branch := ProposalBranch(j.Handle, j.ID())
	mayHavePushed := j.Push.Old != "" || j.Push.New != ""
	if !IsProposal(j) || !mayHavePushed || strings.Contains(why, branch) {
		return ""
	}

	return fmt.Sprintf("What the job has pushed stays on the branch `%s`.", branch)
}
