package repository

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"time"

	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

// This file carries out the steps that the status comments need.

const (
	statusTimeout  = 10 * time.Second // for all status comments in one poll
	maxStatusSteps = 10               // posts, searches and edits in one poll; at most one for each second between polls
)

// showStatus brings the status comments up to date. It returns only the errors for which mustWait is true.
func (p *poller) showStatus(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()

	work := p.readWork(ctx)
	maps.DeleteFunc(p.statuses.issues, func(issue int, _ *issueStatus) bool { return work[issue] == nil && p.watches[issue] == nil })

	left := min(int(p.interval()/time.Second), maxStatusSteps)
	for _, step := range p.planStatus(work, p.Company().URL, time.Now()) {
		if step.is.phase != commentPosting { // or posts that the outbox keeps trying would take the place of all edits
			left--
		}
		if left < 0 || ctx.Err() != nil {
			break
		}

		err := p.takeStep(ctx, step)
		if mustWait(err) {
			return err
		}
		p.noteStep(step, err)
	}

	return nil
}

func (p *poller) takeStep(ctx context.Context, step statusStep) error {
	fence := func() error { return p.Fence(p.seat, p.epoch) }
	if err := fence(); err != nil {
		return fmt.Errorf("%w: %w", errFleet, err)
	}

	switch step.kind {
	case stepPost:
		step.is.phase = commentPosting
		post := channel.Post{Seat: p.seat, Kind: KindStatus, ID: step.at.id(KindStatus, 1), To: step.at.String(), Text: step.text, Fence: fence}
		if again, _ := p.Status.Router.Post(ctx, post); again.IsZero() { // the outbox logs a post that it gives up
			step.is.phase = commentPosted
		}
	case stepSearch:
		own, shown, err := readStatus(ctx, p.client, p.seating, step.at.issue)
		if err != nil && !errors.Is(err, forge.ErrGone) && !errors.Is(err, forge.ErrTooLong) {
			return err
		}
		step.is.found(own, shown)
	case stepDetail:
		p.statuses.detailed = time.Now()
		return p.editStatus(ctx, step)
	case stepState:
		return p.editStatus(ctx, step)
	case stepNone:
	}

	return nil
}

func (p *poller) editStatus(ctx context.Context, step statusStep) error {
	err := p.client.EditComment(ctx, step.is.comment.ID, step.text)
	if status := forge.Status(err); status == http.StatusNotFound || status == http.StatusGone { // somebody has deleted it
		step.is.found(forge.Comment{}, statusMarker{})
		return nil
	}
	if err != nil {
		return err
	}

	step.is.comment.Body = step.text
	step.is.shown = step.marker

	return nil
}

func (p *poller) noteStep(step statusStep, err error) {
	step.is.tried = time.Now()
	if err == nil {
		step.is.failures = 0
		return
	}

	if step.is.failures == 0 {
		p.Log.Warn("repository_status_delayed", "seat", p.seat, "issue", step.at.issue, "err", err, "do", "if this lasts, check that the bot may comment on the issue")
	}
	step.is.failures++
}
