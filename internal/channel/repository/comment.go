package repository

import (
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
)

// commentText returns the comment that a post becomes.
func commentText(p channel.Post, to address, repo events.RepositorySpec, answers []string) string {
	text := fit(strings.ReplaceAll(p.Text, markerStart, "<!-- quoted:"), maxComment)
	m := marker{seat: p.Seat, post: p.Key(), label: labelDigest(repo.Label), answers: answers}

	if to.round > 0 && (p.Kind == channel.KindReply || p.Kind == channel.KindApology) {
		m.round = to.round
		text += fmt.Sprintf("\n\nThis was attempt %d of %d to fix the failed checks.", to.round, max(repo.CheckRounds, to.round))
		if to.round >= repo.CheckRounds {
			text += " If they fail again, write a comment to say what to try next."
		}
	}

	return text + "\n\n" + m.String()
}
