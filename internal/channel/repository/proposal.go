package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/forge"
	"github.com/seat-tenure/tenure/internal/job/forgetext"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A proposal is the pull request of a job without an issue. Its task and its sender may be private, and the repository public,
// so the forge gets only the command's commits and output, and names from the company file. No poller reads it.

const whyNotProposed = "the role no longer has `repository.propose`"

// assignProposal is Assign for mail that is not an issue's. A job that began without a branch never gets one: that would have
// only a part of its work.
func (is *Issues) assignProposal(ctx context.Context, repo events.RepositorySpec, j job.Record) (job.Assignment, error) {
	begins := repo.Propose && j.Sandbox.Launch == 0
	if !begins && !job.IsProposal(j) {
		return job.Assignment{}, nil
	}
	if !repo.Propose {
		return job.Assignment{}, decline(whyNotProposed)
	}

	c, err := is.Forges.Of(ctx, repo)
	if err != nil {
		return job.Assignment{}, err
	}
	base, err := c.Base(ctx)
	if err != nil {
		return job.Assignment{}, err
	}

	notes := fmt.Sprintf("If you change files, Tenure commits what you leave uncommitted, and opens a pull request into `%s`. "+
		"Do not push, and do not open one yourself. Your final output becomes its description, which everybody who can see "+
		"the repository can read. If you change nothing, your output is only the reply.", base)
	if len(j.Exchanges) > 0 {
		notes += " This is a new checkout. What you changed before your question is committed in it, unless somebody has deleted its branch."
	}

	return job.Assignment{Ref: refPrefix + job.ProposalBranch(j.Handle, j.ID()), Notes: notes, Subject: neutralTitle(j, is.scheduleOf(j))}, nil
}

// proposalWanted is Wanted for a proposal. Before its push, it has a pull request only if a restore has brought its job back.
func (is *Issues) proposalWanted(ctx context.Context, repo events.RepositorySpec, j job.Record) error {
	if !repo.Propose {
		return decline(whyNotProposed)
	}
	if j.Push.Pushed {
		return nil
	}

	c, err := is.Forges.Of(ctx, repo)
	if err != nil {
		return err
	}
	pull, err := c.PullOf(forge.Hurry(ctx, floodedAfter), 0, job.ProposalBranch(j.Handle, j.ID()))
	switch {
	case errors.Is(err, forge.ErrTooLong): // a flood must discard no work
		return nil
	case err == nil && pull.Number != 0 && pull.State != forge.Open:
		return decline("the work came too late, because the job's pull request is closed: " + pull.URL)
	}

	return err
}

// proposalOf returns the opening of the pull request of a proposal. Its text has the title in the first line.
func (is *Issues) proposalOf(ctx context.Context, repo events.RepositorySpec, j job.Record, summary string) (opening, error) {
	warnings, err := is.earlierWarnings(ctx, j)
	if err != nil {
		return opening{}, err
	}

	schedule := is.scheduleOf(j)
	lead := fmt.Sprintf("The seat `%s` made these changes in `%s`", j.Handle, j.ID())
	if schedule != "" {
		lead += fmt.Sprintf(", for its schedule `%s`", schedule)
	}
	lead += ". It does not read the reviews, comments or checks of this pull request."
	if j.Push.Old != "" && len(j.Exchanges) > 0 {
		lead += fmt.Sprintf(" Some commits were pushed before the job asked a question. If files were left out of them or added, "+
			"only `tenure job show %s` says so.", j.ID())
	}

	at := jobAddress{repository: forge.Name(repo), job: j.ID()}

	return opening{
		to: at.String(), branch: at.branch(j.Handle), id: at.id,
		text: neutralTitle(j, schedule) + "\n" + description(lead, warnings+summary),
	}, nil
}

// earlierWarnings returns the warnings about the commits that j has pushed before its questions, since whoever merges them has
// seen no question. Each question begins with its warnings; the rest of it may be private.
func (is *Issues) earlierWarnings(ctx context.Context, j job.Record) (string, error) {
	var warnings strings.Builder
	for _, x := range j.Exchanges {
		question, err := is.Load(ctx, j, x.Question)
		if err != nil {
			return "", fmt.Errorf("read the job's question: %w", err)
		}
		warnings.Write(leadingWarnings.Find(question))
	}

	return warnings.String(), nil
}

// leadingWarnings matches the paragraphs of gitmirror.Review.Warning at the start of a text.
var leadingWarnings = lazy.Regexp(`^(Warning: commit.*:\n(- .*\n)+\n)+`)

// scheduleOf returns the schedule that began j, or "". A sender chooses the id of her mail, which can so name any other.
func (is *Issues) scheduleOf(j job.Record) string {
	role, _ := is.Company().Role(j.Handle)
	if !slices.ContainsFunc(role.Schedules, func(s company.Schedule) bool { return s.Name == j.Schedule }) {
		return ""
	}

	return j.Schedule
}

func neutralTitle(j job.Record, schedule string) string {
	if schedule != "" {
		return forgetext.Title(fmt.Sprintf("Changes by %s for the schedule %s", j.Handle, schedule))
	}

	return forgetext.Title(fmt.Sprintf("Changes by %s in %s", j.Handle, j.ID()))
}

// errOnlyPull keeps mail that has a job's address as its reply address from making the bot write anything.
var errOnlyPull = channel.Permanent(errors.New("the address is that of a job's pull request, and takes no replies"))

// findProposal is Find for a job's address.
func (ch *Channel) findProposal(ctx context.Context, p channel.Post, at jobAddress) (string, error) {
	if p.Kind != KindPullRequest {
		return "", errOnlyPull
	}

	c, err := ch.Forges.Of(ctx, *ch.settings(p))
	if err != nil {
		return "", classify(err)
	}
	pull, err := c.PullOf(ctx, 0, at.branch(p.Seat))
	if errors.Is(err, forge.ErrTooLong) { // other errors may be an outage, which no issue's request has ruled out
		return "", unsearched(err)
	}

	return pull.URL, classify(err)
}

// sendProposal is Send for a job's address.
func (ch *Channel) sendProposal(ctx context.Context, p channel.Post, at jobAddress) (string, error) {
	if p.Kind != KindPullRequest {
		return "", errOnlyPull
	}

	c, err := ch.Forges.Of(ctx, *ch.settings(p))
	if err != nil {
		return "", channel.NotSent(classify(err))
	}
	base, err := c.Base(ctx)
	if err != nil {
		return "", channel.NotSent(classify(err))
	}

	pull, err := c.PullOf(ctx, 0, at.branch(p.Seat))
	if errors.Is(err, forge.ErrTooLong) {
		err = nil // the forge refuses a second open one for the same base
	}
	if err = cmp.Or(err, mayStillSend(ctx, p)); err != nil {
		return "", channel.NotSent(classify(err))
	}
	if pull.Number != 0 {
		return pull.URL, nil
	}

	title, body, _ := strings.Cut(p.Text, "\n")
	pull, err = c.AddPull(ctx, base, at.branch(p.Seat), title, body)

	return pull.URL, classifyOpening(err, p)
}
