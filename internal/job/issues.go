package job

import (
	"context"

	"github.com/seat-tenure/tenure/events"
)

// Issues is what jobs need of a repository's issues and pull requests; package channel/repository implements it.
// A *DeclinedError is final. After any other error the call is repeated.
type Issues interface {
	// Assign is called before each launch of j. It returns the zero value, without asking the forge, unless j has the reply
	// address of an issue. It declines if the work is no longer wanted.
	Assign(ctx context.Context, repo events.RepositorySpec, j Record) (Assignment, error)
	// Wanted is called before each push. It declines if the issue or its pull request is closed, or the label is gone.
	Wanted(ctx context.Context, repo events.RepositorySpec, j Record) error
	// Propose returns the web address of the pull request for the branch of j. If there is none in any state, it opens one
	// and waits for that, but only while fence returns nil.
	Propose(ctx context.Context, repo events.RepositorySpec, j Record, fence func() error) (url string, err error)
}

// An Assignment is what a launch needs to work on an issue.
type Assignment struct {
	Ref        string // of the issue's branch
	Background string // the issue and its comments; the command reads it before the job's brief, and it is not stored
}

// A DeclinedError says why work on a repository must not go on. Why becomes part of the job's reply.
type DeclinedError struct{ Why string }

func (e *DeclinedError) Error() string { return e.Why }
