package repository

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/internal/job/forge"
)

// readStanding reads what decides whether a seat may work on an issue. The thread has no remarks. If the branch has no
// pull request, it has that of another handle, if there is one.
func readStanding(ctx context.Context, c *forge.Client, s seating, at address, branch string) (t *thread, err error) {
	t = &thread{address: at, seating: s, branch: branch}
	if t.bot, err = c.Self(ctx); err != nil {
		return nil, err
	}

	// The labelling is read first. Otherwise it could vouch for an earlier text than the one that its writer saw.
	labelling, unread := c.Labelling(ctx, at.issue, s.label)
	if t.Issue, err = c.Issue(ctx, at.issue); err != nil {
		return nil, err
	}
	if t.State != forge.Open || !t.Has(s.label) {
		return t, nil
	}
	t.flooded = errors.Is(unread, forge.ErrTooLong)
	if unread != nil && !t.flooded {
		return nil, unread
	}
	t.labelling = labelling

	if t.writers, err = c.Writers(ctx, []forge.User{t.User, labelling.By}); err != nil || t.unwanted() != "" {
		return t, err
	}
	t.pull, err = c.PullOf(ctx, at.issue, branch)
	if err == nil && t.pull.Number == 0 && !t.flooded {
		t.branch, t.pull, err = readOtherPull(ctx, c, s, at)
	}
	if t.pull.Number == 0 {
		t.branch = branch
	}
	if errors.Is(err, forge.ErrTooLong) { // a reader can open pull requests from the branch
		t.flooded = true
		return t, nil
	}

	return t, err
}

// readOtherPull returns the pull request that the bot has opened for an issue under another handle, or zero values.
func readOtherPull(ctx context.Context, c *forge.Client, s seating, at address) (branch string, _ forge.Pull, _ error) {
	branches, err := c.BranchesFor(ctx, at.issue)
	if err != nil {
		return "", forge.Pull{}, err
	}
	if branch = s.choose(at, branches); branch == "" {
		return "", forge.Pull{}, nil
	}
	pull, err := c.PullOf(ctx, at.issue, branch)

	return branch, pull, err
}

// readReplies adds the bot's replies to a thread from readStanding. A flood must discard no work, so it passes over one.
func readReplies(ctx context.Context, c *forge.Client, t *thread) error {
	for _, number := range []int{t.issue, t.pull.Number} {
		if number == 0 {
			continue
		}

		comments, err := c.Comments(ctx, number)
		if err != nil && !errors.Is(err, forge.ErrTooLong) {
			return err
		}
		t.addReplies(comments)
	}

	return nil
}

// readTitle returns the title for a pull request: the issue's, unless an outsider may have changed it after the labelling.
// It reads the history again, because the issue was read after that.
func readTitle(ctx context.Context, c *forge.Client, t *thread) (string, error) {
	if t.showsText() {
		return t.Title, nil
	}
	neutral := fmt.Sprintf("Work on issue %d", t.issue)
	if t.flooded {
		return neutral, nil
	}

	users, err := c.RenamedBy(ctx, t.issue, t.labelling)
	if errors.Is(err, forge.ErrTooLong) {
		return neutral, nil
	}
	if err != nil {
		return "", err
	}
	writers, err := c.Writers(ctx, users)
	if slices.ContainsFunc(users, func(u forge.User) bool { return !writers[u.Login] }) {
		return neutral, err
	}

	return t.Title, err
}

// readThread is readStanding, with the remarks if the work is wanted. With a closed pull request it has only the replies.
func (rs Records) readThread(ctx context.Context, c *forge.Client, s seating, at address) (*thread, error) {
	t, err := readStanding(ctx, c, s, at, at.branch(s.seat))
	if err == nil && t.flooded {
		return nil, fmt.Errorf("the issue's history or its pull requests: %w", forge.ErrTooLong)
	}
	if err != nil {
		return nil, err
	}
	if t.unwantedIssue() || t.ofTwin() {
		t.muted = true
		return t, nil
	}

	comments, err := readComments(ctx, c, at, t.pull)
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
	if t.unwanted() != "" {
		t.remarks = nil
		t.muted = true
		return t, nil
	}

	if err := rs.mute(ctx, t); err != nil {
		return nil, fmt.Errorf("%w: %w", errFleet, err)
	}

	return t, nil
}

// mute marks the texts that were erased, or whose authors are blocked.
func (rs Records) mute(ctx context.Context, t *thread) (err error) {
	muted := func(id, by string) (bool, error) {
		if erased, err := rs.Erased(id); err != nil || erased {
			return erased, err
		}
		return rs.Blocked(ctx, prefix+by)
	}

	for i, r := range t.remarks {
		if t.remarks[i].muted, err = muted(r.id, r.by); err != nil {
			return err
		}
	}
	t.muted, err = muted(t.id(ofLabel, t.labelling.ID), t.User.Login)
	if err == nil && !t.muted {
		t.muted, err = rs.Blocked(ctx, prefix+t.labelling.By.Login)
	}

	return err
}

// readComments reads those on an issue, and those on its pull request if it has one.
func readComments(ctx context.Context, c *forge.Client, at address, pull forge.Pull) ([]forge.Comment, error) {
	comments, err := c.Comments(ctx, at.issue)
	if err != nil || pull.Number == 0 {
		return comments, err
	}
	more, err := c.Comments(ctx, pull.Number)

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
