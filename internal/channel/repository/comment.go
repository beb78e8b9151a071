package repository

import (
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

// commentText returns the comment that a post becomes. ended is the job whose last word it is.
func commentText(p channel.Post, to address, repo events.RepositorySpec, ended job.Record) string {
	text := defused(strings.ReplaceAll(terminalColours.ReplaceAllString(p.Text, ""), markerStart, "<!-- quoted:"))
	m := marker{seat: p.Seat, post: p.Key(), label: labelDigest(repo.Label), answers: answersOf(ended, to)}

	if job.AsksOnIssue(ended) {
		text += "\n\nThe agent waits for an answer, which anybody with write access can give in a comment."
	}
	if to.round > 0 && (p.Kind == channel.KindReply || p.Kind == channel.KindApology) {
		m.round = to.round
		text += fmt.Sprintf("\n\nThis was attempt %d of %d to fix the failed checks.", to.round, max(repo.CheckRounds, to.round))
		if to.round >= repo.CheckRounds {
			text += " If they fail again, write a comment to say what to try next."
		}
	}

	return text + "\n\n" + m.String()
}

// defused returns a text that fits a comment and does not act. The cut comes first, and defusing can make a text too long again.
func defused(text string) string {
	for limit := maxComment; ; limit -= limit / 16 {
		if out := forgetext.Defuse(forgetext.CloseFence(fit(text, limit))); len(out) <= maxComment {
			return out
		}
	}
}
