package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

// Issues implements jobhost.Issues. Its router must have a Channel.
type Issues struct {
	Forges  *forge.Clients
	Router  *channel.Router
	Records Records
	Company func() company.Company
	Load    func(context.Context, job.Record, events.JobData) ([]byte, error) // see jobhost.Load
}

// Assign implements jobhost.Issues.
func (is *Issues) Assign(ctx context.Context, repo events.RepositorySpec, j job.Record) (job.Assignment, error) {
	if _, ok := parseAddress(j.Baggage.ReplyTo); !ok {
		return is.assignProposal(ctx, repo, j)
	}
	c, at, err := is.issueOf(ctx, repo, j)
	if err != nil {
		return job.Assignment{}, err
	}
	t, err := is.Records.readThread(ctx, c, seatingOf(is.Company(), j.Handle, repo), at)
	if err != nil {
		return job.Assignment{}, declineIfFinal(err)
	}

	mail := mailOf(j)
	if err := decline(cmp.Or(t.whyDone(j), t.whyMerged(), t.unassignable(mail))); err != nil {
		return job.Assignment{}, err
	}

	return t.assignment(ctx, c, mail)
}

const refPrefix = "refs/heads/"

// branchOf returns the branch that the launch of j has worked on.
func branchOf(j job.Record, at address) string {
	return cmp.Or(strings.TrimPrefix(j.Push.Ref, refPrefix), at.branch(j.Handle))
}

// Wanted implements jobhost.Issues.
func (is *Issues) Wanted(ctx context.Context, repo events.RepositorySpec, j job.Record) error {
	if isProposal(j) {
		return is.proposalWanted(ctx, repo, j)
	}

	c, at, err := is.issueOf(ctx, repo, j)
	if err != nil {
		return err
	}

	ctx = forge.Hurry(ctx, floodedAfter)
	t, err := readStanding(ctx, c, seatingOf(is.Company(), j.Handle, repo), at, branchOf(j, at))
	if err != nil {
		return declineIfFinal(err)
	}

	unwanted := cmp.Or(t.whyMerged(), t.unwanted()) // by the job's own pull request, before another handle's is weighed
	onlyPullClosed := unwanted != "" && !t.unwantedIssue()
	if t.State != forge.Open || onlyPullClosed {
		unwanted = "the work came too late, because " + unwanted // it was wanted at its launch
	}
	if t.unwantedIssue() {
		return decline(unwanted)
	}

	_, err = t.readComments(ctx, c, t.issue, t.pull.Number)
	if err == nil {
		_, err = readOthers(ctx, c, t)
	}
	if err != nil && !errors.Is(err, forge.ErrTooLong) { // a flood must discard no work
		return declineIfFinal(err)
	}

	return decline(cmp.Or(t.whyDone(j), unwanted))
}

// whyMerged comes before unwanted, whose advice to reopen the pull request cannot be followed after a merge.
func (t *thread) whyMerged() string {
	if t.pull.State == forge.Open || t.pull.Merged.IsZero() || t.unwantedIssue() {
		return ""
	}

	return fmt.Sprintf("the pull request #%d is closed and merged; open a new issue", t.pull.Number)
}

func (is *Issues) issueOf(ctx context.Context, repo events.RepositorySpec, j job.Record) (*forge.Client, address, error) {
	at, ok := parseAddress(j.Baggage.ReplyTo)
	if !ok || !at.isIn(repo) {
		return nil, at, decline("the seat works only on the issues of " + forge.Name(repo))
	}
	c, err := is.Forges.Of(ctx, repo)

	return c, at, err
}

// decline returns nil without a reason.
func decline(why string) error {
	if why == "" {
		return nil
	}
	return &job.DeclinedError{Why: why}
}

func declineIfFinal(err error) error {
	switch {
	case errors.Is(err, forge.ErrGone):
		return decline(err.Error())
	case errors.Is(err, forge.ErrTooLong):
		return decline("the issue has too many comments or events to read; open a new one")
	}
	return err
}
