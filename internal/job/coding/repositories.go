package coding

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/gitmirror"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// Repositories are what the jobs of a role with a repository work with.
type Repositories struct {
	Issues Issues
	Git    gitmirror.Git
	// Bundle returns the commits that a launch has made, or nothing if it has made none. It may fail with sandbox.ErrBundleLost.
	Bundle func(context.Context, sandbox.Ref) ([]byte, error)
	// Fence fails once this node may not act for the seat.
	Fence func(handle string, epoch uint64) error
}

// Issues is what jobs need of a repository's issues and pull requests; package channel/repository implements it.
// A *job.DeclinedError is final. After any other error the call is repeated.
type Issues interface {
	// Assign is called before each launch of j. It returns the zero value, without asking the forge, unless j has the reply
	// address of an issue, or is a proposal (see job.IsProposal). It declines if the work is no longer wanted.
	Assign(ctx context.Context, repo events.RepositorySpec, j job.Record) (job.Assignment, error)
	// Wanted is called before each push. It declines if the issue or its pull request is closed, or if the label is
	// gone, or the key propose for a proposal.
	Wanted(ctx context.Context, repo events.RepositorySpec, j job.Record) error
	// Propose returns the web address of the pull request for the branch of j. If there is none in any state, it opens one
	// and waits for that, but only while fence returns nil.
	Propose(ctx context.Context, repo events.RepositorySpec, j job.Record, fence func() error) (url string, err error)
}
