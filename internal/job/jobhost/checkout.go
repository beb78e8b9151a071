package jobhost

import (
	"cmp"
	"context"
	"errors"
	"reflect"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
)

// After the forge has failed for a job, the seat asks it nothing for skipFor, and nothing about that job for skipIssueFor. So one
// issue that cannot be read does not block the queue.
const skipIssueFor = 3 * skipFor

// forgeDelay is a pause after a failure of the forge.
type forgeDelay struct {
	why   string
	until time.Time
}

// checkout is what a launch finds of its repository. It is zero without one.
type checkout struct {
	events.JobPush // its Ref is "" if the launch's work is not to be pushed
	background     string
}

// before puts the background before a brief. The first brief of an issue has all of it already.
func (c checkout) before(brief string) string {
	if strings.Contains(brief, c.background) {
		return brief
	}

	return c.background + "\n\n---\n\n" + brief
}

// checkoutOf reads the issue and the branch of j, or returns why j has to wait. An error says that j is not to be launched.
func (p *placer) checkoutOf(ctx context.Context, j job.Record, spec *events.SandboxSpec) (c checkout, why string, _ *job.DeclinedError) {
	if spec.Repository == nil {
		return c, "", nil
	}
	if why := cmp.Or(p.delays[j.Key].why, p.delays[""].why); why != "" {
		return c, why, nil
	}

	c, err := p.readCheckout(ctx, j, *spec.Repository)
	if now, _ := p.nextSpec(j); !reflect.DeepEqual(now, spec) { // a first clone can take minutes
		return c, errRevised.Error(), nil
	}

	declined, final := errors.AsType[*job.DeclinedError](err)
	if err == nil || final {
		return c, "", declined
	}

	why = "the repository cannot be read: " + err.Error()
	p.delays[j.Key] = forgeDelay{why, time.Now().Add(skipIssueFor)}
	p.delays[""] = forgeDelay{why, time.Now().Add(skipFor)}

	return c, why, nil
}

func (p *placer) readCheckout(ctx context.Context, j job.Record, repo events.RepositorySpec) (checkout, error) {
	assigned, err := p.Repositories.Issues.Assign(ctx, repo, j)
	if err != nil {
		return checkout{}, err
	}

	branch, err := p.Repositories.Git.Read(ctx, repo, events.JobPush{Ref: assigned.Ref})
	push := events.JobPush{Ref: assigned.Ref, Old: branch.Head, Start: cmp.Or(branch.Head, branch.Base)}

	return checkout{push, assigned.Background}, err
}
