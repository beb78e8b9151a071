package repository

import (
	"context"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
)

// isProposal reports whether the work of j is to be pushed although it has no issue.
func isProposal(job.Record) bool { return false }

// assignProposal is Assign for mail that is not an issue's.
func (is *Issues) assignProposal(context.Context, events.RepositorySpec, job.Record) (job.Assignment, error) {
	return job.Assignment{}, nil
}

// proposalWanted is Wanted for a proposal.
func (is *Issues) proposalWanted(context.Context, events.RepositorySpec, job.Record) error {
	return nil
}
