package repository

import (
	"cmp"
	"context"
	"errors"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

// KindStatus is the kind of the post that creates an issue's status comment. A seat has one such post for each issue.
const KindStatus = "status"

// sendStatus looks first, because the forge outlasts the record of an earlier post.
func (ch *Channel) sendStatus(ctx context.Context, p channel.Post) (string, error) {
	found, err := ch.findStatus(ctx, p)
	if err != nil || found != "" {
		return found, channel.NotSent(err)
	}

	c, err := ch.Forges.Of(ctx, *ch.settings(p))
	if err = cmp.Or(err, mayStillSend(ctx, p)); err != nil {
		return "", channel.NotSent(classify(err))
	}
	at, _ := parseAddress(p.To)
	comment, err := c.AddComment(ctx, at.issue, p.Text)

	return comment.URL, classify(err)
}

// findStatus gives the post up in a flood: to have no status comment is better than to have two.
func (ch *Channel) findStatus(ctx context.Context, p channel.Post) (string, error) {
	c, err := ch.Forges.Of(ctx, *ch.settings(p))
	if err != nil {
		return "", classify(err)
	}

	at, _ := parseAddress(p.To)
	own, _, err := readStatus(ctx, c, seatingOf(ch.Company(), p.Seat, *ch.settings(p)), at.issue)
	if errors.Is(err, forge.ErrTooLong) {
		return "", channel.Permanent(err)
	}
	if err != nil || own.ID == 0 {
		return "", classify(err)
	}

	return cmp.Or(own.URL, p.To), nil
}

// readStatus is ownStatus for an issue that may be closed. It fails with forge.ErrGone if the issue was deleted.
func readStatus(ctx context.Context, c *forge.Client, s seating, issue int) (own forge.Comment, shown statusMarker, _ error) {
	bot, err := c.Self(ctx)
	if err != nil {
		return own, shown, err
	}

	comments, err := c.Comments(ctx, issue)
	if forge.Status(err) != 0 {
		_, gone := c.Issue(ctx, issue)
		err = cmp.Or(gone, err)
	}
	own, shown = s.ownStatus(comments, bot)

	return own, shown, err
}
