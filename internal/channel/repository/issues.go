package repository

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

// Issues implements coding.Issues. Its router must have a Channel.
type Issues struct {
	Forges  *forge.Clients
	Router  *channel.Router
	Records Records
	Company func() company.Company
	Load    func(context.Context, job.Record, events.JobData) ([]byte, error) // see jobstore.Reader.Load
}

// Assign implements coding.Issues.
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
	if err := decline(cmp.Or(t.whyDone(j), t.unassignable(mail))); err != nil {
		return job.Assignment{}, err
	}

	return t.assignment(ctx, c, mail)
}

const refPrefix = "refs/heads/"

// branchOf returns the branch that the launch of j has worked on.
func branchOf(j job.Record, at address) string {
	return cmp.Or(strings.TrimPrefix(j.Push.Ref, refPrefix), at.branch(j.Handle))
}

// Wanted implements coding.Issues.
func (is *Issues) Wanted(ctx context.Context, repo events.RepositorySpec, j job.Record) error {
	if job.IsProposal(j) {
		return is.proposalWanted(ctx, repo, j)
	}

	c, at, err := is.issueOf(ctx, repo, j)
	if err != nil {
		return err
	}

	t, err := is.Records.readLaunched(ctx, c, seatingOf(is.Company(), j.Handle, repo), at, j)
	if err != nil {
		return declineIfFinal(err)
	}

	return decline(cmp.Or(t.whyDone(j), t.tooLate(t.unwanted()), t.whyStopped(mailOf(j))))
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

func whyGone(err error) string { return job.WhyCalledOff(err.Error(), "open a new issue") }

func declineIfFinal(err error) error {
	switch {
	case errors.Is(err, forge.ErrGone):
		return decline(whyGone(err))
	case errors.Is(err, forge.ErrTooLong):
		return decline("the issue has too many comments or events to read; open a new one")
	}
	return err
}
