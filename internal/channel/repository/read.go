package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forgetext"
)

// readStanding reads what decides whether a seat may work on an issue. The thread has no remarks.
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
	if errors.Is(err, forge.ErrTooLong) { // a reader can open pull requests from the branch
		t.flooded = true
		return t, nil
	}

	return t, err
}

// readOthers adds the replies on the pull requests of other handles, and lets a seat without its own continue one. It returns
// the comments of that one. Those replies are not on the issue, so only the mention of the issue leads to them.
func readOthers(ctx context.Context, c *forge.Client, t *thread) (continued []note, _ error) {
	hasOwn := t.pull.Number != 0
	if hasOwn && t.answeredItself(t.id(ofLabel, t.labelling.ID)) { // it was there from the start
		return nil, nil
	}
	branches, err := c.BranchesFor(ctx, t.issue, t.labelling)
	if err != nil {
		return nil, err
	}

	for _, branch := range branches {
		if !t.mayShareLabel(t.seatOf(branch)) {
			continue
		}
		pull, err := c.PullOf(ctx, t.issue, branch)
		if err != nil {
			return nil, err
		}
		comments, err := t.readComments(ctx, c, pull.Number)
		if err != nil {
			return nil, err
		}

		if !hasOwn {
			t.weigh(t.seatOf(branch), pull, t.repliesIn(comments))
		}
		if t.branch == branch {
			continued = comments
		}
	}

	return continued, nil
}

// readTitle returns the title for a pull request: the issue's, unless an outsider may have changed it after the labelling.
// It reads the history again, because the issue was read after that.
func readTitle(ctx context.Context, c *forge.Client, t *thread) (string, error) {
	neutral := fmt.Sprintf("Work on issue %d", t.issue)
	title := cmp.Or(forgetext.Title(t.Title), neutral)
	if t.showsText() {
		return title, nil
	}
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

	return title, err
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
	if t.unwantedIssue() {
		t.muted = true
		return t, nil
	}

	comments, err := t.readComments(ctx, c, t.issue, t.pull.Number)
	if err != nil {
		return nil, err
	}
	continued, err := readOthers(ctx, c, t)
	if err != nil {
		return nil, err
	}
	if t.unwanted() != "" {
		t.muted = true
		return t, nil
	}

	return t, rs.readRemarks(ctx, c, t, append(comments, continued...))
}

// readLaunched reads the thread of a job that has been launched. A flood must discard no work, so the thread then lacks its
// replies or its stop.
func (rs Records) readLaunched(ctx context.Context, c *forge.Client, s seating, at address, j job.Record) (*thread, error) {
	ctx = forge.Hurry(ctx, floodedAfter)
	t, err := readStanding(ctx, c, s, at, branchOf(j, at))
	if err != nil || t.unwantedIssue() {
		return t, err
	}

	comments, err := t.readComments(ctx, c, t.issue, t.pull.Number)
	if err == nil {
		own := t.pull // which decides, whatever has become of another handle's
		_, err = readOthers(ctx, c, t)
		t.pull = own
	}
	if err == nil && !t.flooded && t.unwanted() == "" {
		brief, cancel := context.WithTimeout(ctx, floodedAfter) // anybody can add reviews and authors
		defer cancel()

		err = rs.readRemarks(brief, c, t, comments)
		if tooSlow := brief.Err() != nil && ctx.Err() == nil; tooSlow && forge.MayBeFlood(err) && !errors.Is(err, errFleet) {
			return t, nil
		}
	}
	if errors.Is(err, forge.ErrTooLong) {
		return t, nil
	}

	return t, err
}

// readRemarks gives a thread its remarks and its stop.
func (rs Records) readRemarks(ctx context.Context, c *forge.Client, t *thread, comments []note) (err error) {
	var reviews []forge.Review
	if t.pull.Number != 0 {
		if reviews, err = c.Reviews(ctx, t.pull.Number); err != nil {
			return err
		}
	}

	if unknown := t.unknownAuthors(comments, reviews); len(unknown) > 0 {
		writers, err := c.Writers(ctx, unknown)
		if err != nil {
			return err
		}
		maps.Copy(t.writers, writers)
	}
	t.setRemarks(comments, reviews)

	err = rs.mute(ctx, t)
	if err == nil {
		t.stop, err = rs.stopOf(ctx, t)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", errFleet, err)
	}

	return nil
}

// stopOf asks the ledger too, because a job that is under way or has chosen silence has no reply.
func (rs Records) stopOf(ctx context.Context, t *thread) (_ stop, err error) {
	s, later := t.newestStop()
	for _, id := range later {
		begun := t.answered(id)
		if !begun {
			_, begun, err = rs.Completed(ctx, t.seat, id)
		}
		if err != nil {
			return stop{}, err
		}
		if begun {
			s.resumed = append(s.resumed, id)
		}
	}

	return s, nil
}

// mute marks the texts that were erased at the seat or at a handle that the thread names, or whose authors are blocked.
func (rs Records) mute(ctx context.Context, t *thread) (err error) {
	handles := map[string]bool{t.seat: true, t.seatOf(t.branch): true}
	for _, r := range t.replies {
		handles[r.seat] = true
	}

	muted := func(id, by string) (bool, error) {
		for handle := range handles {
			if erased, err := rs.Erased(handle, id); err != nil || erased {
				t.erased = append(t.erased, id)
				return erased, err
			}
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

// readComments reads those of issues or pull requests, and keeps the bot's replies among them. It skips the number 0.
func (t *thread) readComments(ctx context.Context, c *forge.Client, numbers ...int) (notes []note, _ error) {
	for _, number := range slices.DeleteFunc(numbers, func(n int) bool { return n == 0 }) {
		comments, err := c.Comments(ctx, number)
		if err != nil {
			return nil, err
		}
		for _, comment := range comments {
			if isStatus(comment, t.bot) {
				t.statuses = append(t.statuses, comment)
			} else {
				notes = append(notes, noteOf(comment))
			}
		}
	}
	t.replies = append(t.replies, t.repliesIn(notes)...)

	return notes, nil
}

// unknownAuthors lists those whose rights have yet to be read.
func (t *thread) unknownAuthors(comments []note, reviews []forge.Review) (unknown []forge.User) {
	add := func(comments ...forge.Comment) {
		for _, c := range comments {
			if _, known := t.writers[c.User.Login]; !known && c.User.Login != t.bot {
				unknown = append(unknown, c.User)
			}
		}
	}

	for _, c := range comments {
		add(c.Comment)
	}
	for _, r := range reviews {
		add(r.Comment)
		add(r.Lines...)
	}

	return unknown
}
