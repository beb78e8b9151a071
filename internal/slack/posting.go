package slack

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/retry"
)

const (
	// An attempt is over journalTimeout+requestTimeout after its record, which must be less than settleTime.
	journalTimeout = 4 * time.Second
	settleTime     = 15 * time.Second
	searchTimeout  = 5 * time.Minute
	clockMargin    = time.Hour // by which Slack's clock may be behind a node's
	giveUpAfter    = 24 * time.Hour
	firstBackoff   = time.Second
	maxBackoff     = 5 * time.Minute
	maxWhy         = 500
)

// step returns the record of p's nth step.
func (p Post) step(n int) events.ReplyBody {
	return events.ReplyBody{Handle: p.Seat, Key: strconv.Itoa(n), EventID: p.ID, Kind: p.Kind, To: p.To.String()}
}

// progress is what a node knows about a post.
type progress struct {
	attempts int       // in the journal, by any node
	since    time.Time // when posting began
	settled  int       // attempts up to this one are no longer in flight
	absent   int       // attempts up to this one left no message
	ended    bool      // the outcome is known, and is ts or why
	ts, why  string
}

type action int

const (
	actRecord action = iota
	actExpire
	actSettle
	actSearch
	actPost
)

func (p progress) next(now time.Time) action {
	switch {
	case p.ended:
		return actRecord
	case now.Sub(p.since) >= giveUpAfter:
		return actExpire
	case p.absent >= p.attempts:
		return actPost
	case p.settled < p.attempts:
		return actSettle
	}
	return actSearch
}

// A posting carries one Post to its end, on a goroutine of its own.
type posting struct {
	Post
	outbox *Outbox
	began  time.Time
	cancel context.CancelFunc
	done   chan struct{} // closed by the outbox when run has returned

	progress
	lastErr error
}

func (p *posting) run(ctx context.Context) {
	p.since = p.began.UTC()
	// A known outcome is recorded even if the seat has moved, which spares its next holder the search.
	for pauses := retry.Backoff(firstBackoff, maxBackoff); ctx.Err() == nil && (p.ended || p.Fence() == nil); {
		switch done, err := p.advance(ctx); {
		case done:
			return
		case err == nil:
		case permanent(err):
			p.ended, p.why = true, err.Error()
		case ctx.Err() != nil || p.Fence() != nil:
			return
		default:
			wait := max(pauses.NextBackOff(), retryAfter(err))
			p.lastErr = err
			p.outbox.log.Warn("chat_reply_delayed", "seat", p.Seat, "event", p.ID, "err", err)
			if p.next(time.Now()) == actSettle {
				wait -= settleTime // which follows
			}
			retry.Sleep(ctx, wait)
		}
	}
}

// advance reads the journal, where another node may have added steps, and takes one action.
func (p *posting) advance(ctx context.Context) (done bool, _ error) {
	brief, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	last, err := p.outbox.journal.LastReplyStep(brief, p.step(0))
	if _, done = last.(events.ReplyPosted); done || err != nil {
		return done, err
	}
	if attempt, ok := last.(events.ReplyAttempted); ok {
		p.attempts, p.since = attempt.Step(), attempt.Since
	}
	switch p.next(time.Now()) {
	case actRecord:
		err = p.record(brief)
		return err == nil, err
	case actExpire:
		if p.ended, p.why = true, "given up after 24 hours"; p.lastErr != nil {
			p.why += ": " + p.lastErr.Error()
		}
	case actSettle:
		if retry.Sleep(ctx, settleTime) {
			p.settled = p.attempts
		}
	case actSearch:
		err = p.search(ctx)
	case actPost:
		err = p.post(ctx)
	}
	return false, err
}

func (p *posting) record(ctx context.Context) error {
	end := events.ReplyPosted{ReplyBody: p.step(p.attempts + 1), Message: p.ts, Why: events.Shorten(p.why, maxWhy)}
	if err := p.outbox.journal.RecordReplyStep(ctx, end); err != nil {
		return err
	}
	if end.Why != "" {
		p.outbox.log.Error("chat_reply_failed", "seat", p.Seat, "event", p.ID, "to", end.To, "err", end.Why,
			"do", "check the seat's token and scopes, and that its app is in the channel; the completion still has the reply")
	}
	return nil
}

func (p *posting) search(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()
	b, err := p.outbox.api.bot(ctx, p.Token)
	if err != nil {
		return err
	}
	if p.ts, err = b.search(ctx, p.Post, p.since.Add(-clockMargin)); err != nil {
		return fmt.Errorf("cannot tell whether an earlier attempt arrived: %w", err)
	}
	if p.ended = p.ts != ""; !p.ended {
		p.absent = p.attempts
	}
	return nil
}

func (p *posting) post(ctx context.Context) error {
	b, err := p.outbox.api.bot(ctx, p.Token)
	if err != nil || !p.outbox.awaitChannel(ctx, p.Post) {
		return err
	}
	if err := p.claim(ctx); err != nil {
		return err
	}
	p.ts, err = b.post(ctx, p.Post)
	p.outbox.holdChannel(p.Post, max(postInterval, retryAfter(err)))
	if p.ended = err == nil; notSent(err) {
		p.absent = p.attempts
	}
	return err
}

// claim takes the right to make the next attempt. The step is write-once, so only one node gets it.
func (p *posting) claim(ctx context.Context) error {
	if err := p.Fence(); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	if err := p.outbox.journal.RecordReplyStep(ctx, events.ReplyAttempted{ReplyBody: p.step(p.attempts + 1), Since: p.since}); err != nil {
		return err
	}
	if p.attempts++; !hasTime(ctx, 0) { // a successor may have stopped waiting for this attempt
		p.absent = p.attempts
		return errors.New("the event log confirmed the attempt too late")
	}
	return nil
}
