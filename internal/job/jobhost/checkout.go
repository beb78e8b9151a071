package jobhost

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
)

// After the forge has failed for a job, the seat asks it nothing for skipFor, and nothing about that job for skipIssueFor.
const skipIssueFor = 3 * skipFor

// forgeFailure is why and when the forge has last failed.
type forgeFailure struct {
	why string
	at  time.Time
}

// within returns why the forge has failed if that is less than d ago, or "".
func (f forgeFailure) within(d time.Duration) string {
	if time.Since(f.at) >= d {
		return ""
	}

	return f.why
}

// failedLast sorts each job for which the forge has failed as if it had been created then. So issues that cannot be read do not
// block the others, however many they are.
func (p *placer) failedLast(queue []*job.Record) {
	maps.DeleteFunc(p.failures, func(key string, _ forgeFailure) bool { return key != "" && !p.get(key).Queued })

	joined := func(j *job.Record) time.Time { return cmp.Or(p.failures[j.Key].at, j.Created) }
	slices.SortStableFunc(queue, func(a, b *job.Record) int { return joined(a).Compare(joined(b)) })
}

// checkout is what a launch finds of its repository. It is zero without one.
type checkout struct {
	events.JobPush // its Ref is "" if the launch's work is not to be pushed
	background     string
	checkpoint     []byte // see sandbox.Input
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
	if why := cmp.Or(p.failures[j.Key].within(skipIssueFor), p.failures[""].within(skipFor)); why != "" {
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
	p.failures[j.Key] = forgeFailure{why, time.Now()}
	p.failures[""] = p.failures[j.Key]

	return c, why, nil
}

func (p *placer) readCheckout(ctx context.Context, j job.Record, repo events.RepositorySpec) (checkout, error) {
	assigned, err := p.Repositories.Issues.Assign(ctx, repo, j)
	if err != nil {
		return checkout{}, err
	}

	branch, err := p.Repositories.Git.Read(ctx, repo, events.JobPush{Ref: assigned.Ref})
	push := events.JobPush{Ref: assigned.Ref, Old: branch.Head, Start: cmp.Or(branch.Head, branch.Base)}

	return checkout{JobPush: push, background: assigned.Background}, err
}
