package channel

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
)

// This file makes a post wait as its conversation asks. job.Queue decides.

// clearEvery is how often a posting that waits asks whether it may go on. That reads nothing from the broker.
const clearEvery = time.Second

// clearance returns nil if p may be sent now, or is in no queue.
func (p Post) clearance() error {
	if p.clear == nil {
		return nil
	}
	_, err := p.clear()
	return err
}

// nextAction decides what to do now. The time for which the post was held does not count towards GiveUpAfter.
func (p *posting) nextAction() action {
	known := p.progress
	if p.clear != nil {
		since, _ := p.clear() // awaitClearance heeds the error
		known.since = timing.Later(known.since, since)
	}
	return known.next(p.traits.Resend, time.Now())
}

// recheck returns when to ask again about a post that has been waiting since then.
func recheck(since time.Time) time.Time {
	return time.Now().Add(min(max(time.Since(since)/8, quickPost), maxRecheck))
}

// awaitClearance waits until p may be sent. The posting stays alive meanwhile, because only it knows which of its attempts have
// left no message.
func (p *posting) awaitClearance(ctx context.Context) error {
	for {
		err := p.clearance()
		switch {
		case err == nil && !p.outbox.sendsBefore(p.Post):
			return nil
		case errors.Is(err, job.ErrTaken):
			return Permanent(err)
		case err != nil && !errors.Is(err, job.ErrNotYet), p.fence() != nil:
			return ErrOutdated
		}

		if !retry.Sleep(ctx, clearEvery) {
			return context.Cause(ctx)
		}
	}
}

// backOff waits for the next attempt, but no longer than the post is wanted: its conversation's mail waits for its end.
func (p *posting) backOff(ctx context.Context, wait time.Duration) {
	for ; wait > 0 && retry.Sleep(ctx, min(wait, maxRecheck)); wait -= maxRecheck {
		if err := p.clearance(); err != nil && !errors.Is(err, job.ErrNotYet) {
			return
		}
	}
}

// sendsBefore reports whether p is a person's reply that would overtake an attempt which began before she took the conversation.
func (o *Outbox) sendsBefore(p Post) bool {
	if p.Kind != KindPerson || p.Conversation == "" {
		return false
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	for _, t := range o.posting {
		if t.sending.Load() && t.parts[0].Seat == p.Seat && t.parts[0].Conversation == p.Conversation {
			return true
		}
	}

	return false
}
