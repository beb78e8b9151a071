package repository

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/job/forge"
)

// kindRefusal is the kind of the post that answers a label on a pull request.
const kindRefusal = "refusal"

// endUnwanted ends the jobs that people have called off, and the questions that need no answer any more.
//
// The watches only say where to look. A list that changes while it is read can miss an issue, and a thread may have changed since
// it was read, so the issue itself decides. If that cannot be read, the next poll tries again.
func (p *poller) endUnwanted(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, issueTimeout)
	defer cancel()

	for _, j := range p.Records.Jobs(p.seat) {
		var end func(context.Context, address, job.Record) error
		switch {
		case job.CanCallOff(*j) && p.CallOff != nil:
			end = p.callOff
		case job.AsksOnIssue(*j) && p.EndQuestion != nil:
			end = p.endQuestion
		default:
			continue
		}

		at, ok := parseAddress(j.Baggage.ReplyTo)
		if !ok || !at.isIn(*p.repo) || p.watches[at.issue].wants(mailOf(*j)) || p.awaitsLabel(at, *j) {
			continue
		}
		if err := end(ctx, at, *j); mustWait(err) {
			return err
		}
	}

	return nil
}

func (p *poller) callOff(ctx context.Context, at address, j job.Record) error {
	t, err := p.readFor(ctx, at, j)

	var why string
	switch {
	case errors.Is(err, forge.ErrGone):
		why = whyGone(err)
	case err != nil:
		return err
	case job.Runs(j):
		why = cmp.Or(t.tooLate(t.whyCalledOff()), t.whyStopped(mailOf(j)))
	case t.whyDone(j) == "": // otherwise Assign declines it without a second reply
		why = cmp.Or(t.whyCalledOff(), t.whyStopped(mailOf(j)))
	}
	if why == "" {
		return nil
	}
	if err := p.Fence(p.seat, p.epoch); err != nil {
		return fmt.Errorf("%w: %w", errFleet, err)
	}

	return p.CallOff(ctx, p.epoch, j, why)
}

func (p *poller) endQuestion(ctx context.Context, at address, j job.Record) error {
	t, err := p.Records.readLaunched(ctx, p.client, p.seating, at, j)
	if errors.Is(err, forge.ErrGone) || (err == nil && cmp.Or(t.unwanted(), t.whyStopped(mailOf(j))) != "") {
		return p.EndQuestion(ctx, p.seat, p.epoch, j.Key)
	}

	return err
}

// readFor reads the thread of a job as the check before its push or its launch does.
func (p *poller) readFor(ctx context.Context, at address, j job.Record) (*thread, error) {
	if job.Runs(j) {
		return p.Records.readLaunched(ctx, p.client, p.seating, at, j)
	}

	return p.Records.readThread(ctx, p.client, p.seating, at)
}

// awaitsLabel reports whether the company file has changed the label since j was launched, and its issue lacks the new one. That
// is nobody's wish to end the command. People can set the new label until the push, which needs it.
func (p *poller) awaitsLabel(at address, j job.Record) bool {
	launched := job.Runs(j) && j.Spec != nil && j.Spec.Repository != nil
	return launched && p.watches[at.issue] == nil && !strings.EqualFold(j.Spec.Repository.Label, p.repo.Label)
}

// worksOn reports whether a stop on an issue could end a job.
func (p *poller) worksOn(at address) bool {
	return slices.ContainsFunc(p.Records.Jobs(p.seat), func(j *job.Record) bool {
		to, _ := parseAddress(j.Baggage.ReplyTo)
		return job.CanCallOff(*j) && to.issue == at.issue
	})
}

// refuse answers a writer's label on a person's pull request, and reports whether nothing is left to do. That is no mail, so it
// has no job, costs nothing and raises no alarm.
func (p *poller) refuse(ctx context.Context, t *thread) (done bool, _ error) {
	id := t.id(ofLabel, t.labelling.ID)
	byWriter := t.writers[t.labelling.By.Login] && !t.selfLabelled()
	if !byWriter || time.Since(t.labelling.At) >= maxAge || p.had.remembers(id) || p.Post == nil {
		return true, nil
	}

	blocked, err := p.Records.Blocked(ctx, prefix+t.labelling.By.Login)
	if err != nil {
		return false, fmt.Errorf("%w: %w", errFleet, err)
	}
	if _, err := t.readComments(ctx, p.client, t.issue); err != nil {
		return false, err
	}

	// The outbox knows nothing of another handle's posts, nor of those that a restore has lost.
	answered := slices.ContainsFunc(t.replies, func(r note) bool { return t.hasLabel(r.marker) && !r.At.Before(t.labelling.At) })
	if !blocked && !answered {
		post := channel.Post{Seat: p.seat, Kind: kindRefusal, ID: id, To: p.addressOf(t.issue).String(), Text: job.NotStartedReply + t.unwanted() + "."}
		post.Fence = func() error { return p.Fence(p.seat, p.epoch) }
		if again, _ := p.Post(ctx, post); !again.IsZero() { // the outbox logs a post that it gives up
			return false, nil
		}
	}
	p.had.note(id)

	return true, nil
}
