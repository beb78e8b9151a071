package repository

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

// commentText returns the comment that a post becomes. ended is the job whose last word it is.
func commentText(p channel.Post, to address, repo events.RepositorySpec, ended job.Record) string {
	if p.Kind == channel.KindApology {
		p.Text = cmp.Or(aboutCancellation(ended, repo), p.Text)
	}
	text := defused(strings.ReplaceAll(terminalColours.ReplaceAllString(postText(p, ended), ""), markerStart, "<!-- quoted:"))
	m := marker{seat: p.Seat, post: p.Key(), label: labelDigest(repo.Label), answers: answersOf(ended, to)}

	endsRound := to.round > 0 && (p.Kind == channel.KindReply || p.Kind == channel.KindApology)
	if endsRound {
		m.round = to.round
	}

	switch {
	case job.AsksOnIssue(ended):
		text += "\n\nThe agent waits for an answer, which anybody with write access can give in " + aComment(repo) + "."
	case ended.End == events.JobCompleted && ended.Sandbox.Launch > 0 && job.RunOf(ended).Failed: // other refusals have their own advice
		text += "\n\nTo try again, write " + aComment(repo) + "."
	case repo.Mention && ended.Push.Attachments && ended.End == events.JobCompleted: // its reply asks for a comment
		text += "\n\nTo go on, write " + aComment(repo) + "."
	}
	if endsRound && !job.CalledOff(ended) {
		text += fmt.Sprintf("\n\nThis was attempt %d of %d to fix the failed checks.", to.round, max(repo.CheckRounds, to.round))
		if to.round >= repo.CheckRounds {
			text += " If they fail again, write " + aComment(repo) + " to say what to try next."
		}
	}

	return text + "\n\n" + m.String()
}

// aboutCancellation returns what replaces the apology of a job, or "". An operator's name and reason are not for the forge.
func aboutCancellation(j job.Record, repo events.RepositorySpec) string {
	switch {
	case job.CalledOff(j):
		return j.Failure
	case j.Kind == events.JobSandbox && job.CancelledByOperator(j):
		return job.WhyCalledOff("The run was stopped through Tenure", "write "+aComment(repo))
	}

	return ""
}

// aComment is thread.aComment for a text below the bot's name.
func aComment(repo events.RepositorySpec) string {
	if repo.Mention {
		return "a comment that mentions this bot"
	}

	return "a comment"
}

// defused returns a text that fits a comment and does not act. The cut comes first, and defusing can make a text too long again.
func defused(text string) string {
	for limit := maxComment; ; limit -= limit / 16 {
		if out := forgetext.Defuse(forgetext.CloseFence(fit(text, limit))); len(out) <= maxComment {
			return out
		}
	}
}
