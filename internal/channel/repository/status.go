package repository

import (
	"context"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

// KindStatus is the kind of the post that creates an issue's status comment.
const KindStatus = "status"

// StatusDeps are what the pollers need for status comments.
type StatusDeps struct {
	Router *channel.Router
}

// statuses is what one poller knows of its status comments.
type statuses struct{}

// isStatus reports whether a comment is the status comment of any seat that uses this bot.
func isStatus(c forge.Comment, bot string) bool { return false }

// saw notes the status comments of a thread that was read whole.
func (s *statuses) saw(t *thread) {}

// showStatus brings the status comments up to date. It returns only the errors for which mustWait is true.
func (p *poller) showStatus(context.Context) error { return nil }

func (ch *Channel) sendStatus(context.Context, channel.Post) (string, error) { return "", nil }

func (ch *Channel) findStatus(context.Context, channel.Post) (string, error) { return "", nil }
