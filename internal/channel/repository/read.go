package repository

import (
	"context"
	"maps"
	"time"

	"github.com/seat-tenure/tenure/internal/job/forge"
)

// readStanding reads what decides whether a seat may work on an issue. The thread has no remarks.
func readStanding(ctx context.Context, c *forge.Client, seat, label string, at address) (t *thread, err error) {
	t = &thread{address: at, seat: seat, label: label}
	if t.bot, err = c.Self(ctx); err != nil {
		return nil, err
	}

	// The labelling is read first. Otherwise it could vouch for an earlier text than the one that its writer saw.
	labelling, unread := c.Labelling(ctx, at.issue, label)
	if t.Issue, err = c.Issue(ctx, at.issue); err != nil {
		return nil, err
	}
	if t.State != forge.Open || !t.Has(label) {
		return t, nil
	}
	if unread != nil {
		return nil, unread
	}
	t.labelling = labelling

	if t.pull, err = c.PullOf(ctx, at.issue, at.branch(seat)); err != nil {
		return nil, err
	}
	t.writers, err = c.Writers(ctx, []forge.User{t.User, labelling.By})

	return t, err
}

// readThread is readStanding, with the remarks if the work is wanted.
func readThread(ctx context.Context, c *forge.Client, seat, label string, at address) (*thread, error) {
	t, err := readStanding(ctx, c, seat, label, at)
	if err != nil || t.unwanted() != "" {
		return t, err
	}
	comments, err := readComments(ctx, c, at, t.pull, time.Time{})
	if err != nil {
		return nil, err
	}

	var reviews []forge.Review
	if t.pull.Number != 0 {
		if reviews, err = c.Reviews(ctx, t.pull.Number); err != nil {
			return nil, err
		}
	}

	if unknown := t.unknownAuthors(comments, reviews); len(unknown) > 0 {
		writers, err := c.Writers(ctx, unknown)
		if err != nil {
			return nil, err
		}
		maps.Copy(t.writers, writers)
	}
	t.setRemarks(comments, reviews)

	return t, nil
}

// readComments reads those on an issue, and those on its pull request if it has one.
func readComments(ctx context.Context, c *forge.Client, at address, pull forge.Pull, since time.Time) ([]forge.Comment, error) {
	comments, err := c.Comments(ctx, at.issue, since)
	if err != nil || pull.Number == 0 {
		return comments, err
	}
	more, err := c.Comments(ctx, pull.Number, since)

	return append(comments, more...), err
}

// unknownAuthors lists those whose rights have yet to be read.
func (t *thread) unknownAuthors(comments []forge.Comment, reviews []forge.Review) (unknown []forge.User) {
	add := func(comments ...forge.Comment) {
		for _, c := range comments {
			if _, known := t.writers[c.User.Login]; !known && c.User.Login != t.bot {
				unknown = append(unknown, c.User)
			}
		}
	}

	add(comments...)
	for _, r := range reviews {
		add(r.Comment)
		add(r.Lines...)
	}

	return unknown
}
