package coding

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
)

// After the forge has failed for a job, the seat asks it nothing for skipFor, and nothing about that job for skipIssueFor.
const skipIssueFor = 3 * skipFor

// awaitCheckpointFor is how long a retry waits for a store that fails, before it starts afresh.
const awaitCheckpointFor = 10 * time.Minute

// handOverTimeout bounds the reads of a handover, and its write. All of the seat's queued jobs wait behind them.
const handOverTimeout = 2 * time.Minute

// forgeFailure is why and when the forge, or the store of checkpoints, has last failed.
type forgeFailure struct {
	why        string
	at         time.Time
	storeSince time.Time // when the store first failed for the job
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
	maps.DeleteFunc(p.failures, func(key string, _ forgeFailure) bool { return key != "" && !p.seat.Get(key).Queued })

	joined := func(j *job.Record) time.Time { return cmp.Or(p.failures[j.Key].at, j.Created) }
	slices.SortStableFunc(queue, func(a, b *job.Record) int { return joined(a).Compare(joined(b)) })
}

var errCheckpointUnread = errors.New("its checkpoint cannot be read")

// storeFailsSince returns when the store first failed for j since it was queued, or the zero time.
func (p *placer) storeFailsSince(j job.Record) time.Time {
	if since := p.failures[j.Key].storeSince; !since.Before(j.Since) {
		return since
	}

	return time.Time{}
}

// checkout is what a launch finds of its repository. It is zero without one.
type checkout struct {
	events.JobPush                    // its Ref is "" if the launch's work is not to be pushed
	background, notes, subject string // see job.Assignment
	checkpoint                 []byte // see sandbox.Input
}

// before puts the background and the notes before a brief. The first brief of an issue has all of the background already.
func (c checkout) before(brief string) string {
	const between = "\n\n---\n\n"

	input := brief
	if c.notes != "" {
		input = c.notes + between + input
	}
	if !strings.Contains(brief, c.background) {
		input = c.background + between + input
	}

	return input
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
	if err == nil {
		err = p.continueFrom(ctx, j, spec, &c)
	}
	if now, _ := p.nextSpec(j); !reflect.DeepEqual(now, spec) { // a first clone can take minutes
		return c, errRevised.Error(), nil
	}

	declined, final := errors.AsType[*job.DeclinedError](err)
	if err == nil || final {
		return c, "", declined
	}

	failure := forgeFailure{"the repository cannot be read: " + err.Error(), time.Now(), p.storeFailsSince(j)}
	if errors.Is(err, errCheckpointUnread) {
		failure.why = err.Error()
		failure.storeSince = cmp.Or(failure.storeSince, failure.at)
	} else {
		p.failures[""] = failure
	}
	p.failures[j.Key] = failure

	return c, failure.why, nil
}

func (p *placer) readCheckout(ctx context.Context, j job.Record, repo events.RepositorySpec) (checkout, error) {
	assigned, err := p.Repositories.Issues.Assign(ctx, repo, j)
	if err != nil {
		return checkout{}, err
	}

	push := events.JobPush{Ref: assigned.Ref, Base: assigned.Base, Attachments: assigned.Attachments}

	branch, err := p.Repositories.Git.Read(ctx, repo, push)
	push.Old = branch.Head
	push.Start = cmp.Or(branch.Head, branch.Base)

	return checkout{JobPush: push, background: assigned.Background, notes: assigned.Notes, subject: assigned.Subject}, err
}

// continueFrom gives a launch a checkpoint and the commit from which that started, or records why it starts afresh. A retry gets
// the job's own, and a first launch the one that its predecessor keeps.
func (p *placer) continueFrom(ctx context.Context, j job.Record, spec *events.SandboxSpec, c *checkout) error {
	from := j
	saved := job.MayOverlap(j) && !job.LastLaunchAsked(j) // that has pushed its work
	if j.Sandbox.Launch == 0 {
		from, saved = job.Predecessor(p.seat.Jobs(), j, spec.Repository.URL, c.Ref)
	}
	if p.Blobs == nil || !saved || p.seat.Erasing(from.Baggage.Chain) {
		return nil
	}
	if from.Key != j.Key && p.Shell.Level() < level.Seven { // a holder of 0.6.0 would drop Inherited and From, which an erasure needs
		return p.recordCheckpoint(j, func(r *events.JobCheckpoint) { r.Afresh = job.AfreshLevel })
	}

	next, err := p.handOver(ctx, from, j, spec, c.JobPush)
	since := p.storeFailsSince(j)
	if errors.Is(err, errCheckpointUnread) && !since.IsZero() && time.Since(since) > awaitCheckpointFor {
		next = job.Checkpoint{Afresh: events.Shorten(err.Error(), maxSkipped)}
	} else if err != nil {
		return err
	}

	if len(next.Work) > 0 {
		c.Start = next.Push.Start
		c.checkpoint = next.Work
	}

	inherits := from.Key != j.Key && len(next.Work) > 0

	return p.recordCheckpoint(j, func(r *events.JobCheckpoint) {
		*r = events.JobCheckpoint{Saved: next.At, Afresh: next.Afresh, Inherited: r.Inherited || inherits, From: r.From}
		if inherits && from.Conversation != j.Conversation {
			r.From = from.Conversation
		}
	})
}

// handOver makes the checkpoint of from that of the next launch of j, which would start afresh at now. It may be repeated.
func (p *placer) handOver(ctx context.Context, from, j job.Record, spec *events.SandboxSpec, now events.JobPush) (job.Checkpoint, error) {
	reading, stopReading := context.WithTimeout(ctx, handOverTimeout)
	defer stopReading()

	own, version, err := p.readCheckpoint(reading, j)
	if err != nil {
		return job.Checkpoint{}, fmt.Errorf("%w: %w", errCheckpointUnread, err)
	}

	stored := own
	if from.Key != j.Key {
		if stored, _, err = p.readCheckpoint(reading, from); err != nil {
			return job.Checkpoint{}, fmt.Errorf("%w: %w", errCheckpointUnread, err)
		}
	}

	next := job.HandOver(from, stored, now)
	next.Launch = j.Sandbox.Launch + 1
	if own.After(next) {
		return next, fmt.Errorf("%w: %w", errCheckpointUnread, errLaterLaunch)
	}

	if len(next.Work) > 0 && next.Push.Start != now.Start { // the base branch has moved, perhaps by a forced push, or is another one
		base, err := p.Repositories.Git.Read(ctx, *spec.Repository, events.JobPush{Base: now.Base, New: next.Push.Start})
		if err != nil {
			return next, err
		}
		if !base.HasNew {
			next = job.Checkpoint{Launch: next.Launch, Afresh: job.AfreshStartLost}
		}
	}

	writing, stopWriting := context.WithTimeout(ctx, handOverTimeout)
	defer stopWriting()

	if err := p.swapCheckpoint(writing, j, next, version); err != nil {
		return next, fmt.Errorf("%w: %w", errCheckpointUnread, err)
	}

	return next, nil
}
