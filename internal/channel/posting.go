package channel

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// GiveUpAfter is for how long a post is tried.
const GiveUpAfter = 24 * time.Hour

const (
	journalTimeout = 4 * time.Second
	sendTimeout    = 10 * time.Second
	searchTimeout  = 5 * time.Minute
	firstBackoff   = time.Second
	maxBackoff     = 5 * time.Minute
	maxWhy         = 500
	maxUnknown     = 3 // attempts of one node that may each have left a message

	// A post to a thread that has been Unsearchable for searchFor is sent again, at most maxRisked times.
	searchFor = 30 * time.Minute
	maxRisked = 2
)

func (t Traits) timeout() time.Duration { return cmp.Or(t.Timeout, sendTimeout) }

// settleTime is how long after its record an attempt is certainly over.
func (t Traits) settleTime() time.Duration { return journalTimeout + t.timeout() + time.Second }

// progress is what a node knows about a post.
type progress struct {
	attempts     int       // in the journal, by any node
	since        time.Time // when posting began
	settled      int       // attempts up to this one are no longer in flight
	absent       int       // attempts up to this one left no message
	unknown      int       // attempts of this node whose outcome it does not know
	unsearchable time.Time // when searches began to find the thread Unsearchable, or zero
	risked       int       // attempts that this node took for absent without proof
	doubted      bool      // a fleet that was lost may have sent the post, and no search has ruled that out
	ended        bool      // the outcome is known, and is message or why
	message, why string
}

type action int

const (
	actRecord action = iota
	actExpire
	actGiveUp
	actSettle
	actSearch
	actPost
)

func (p progress) next(resend Resend, now time.Time) action {
	switch {
	case p.ended:
		return actRecord
	case now.Sub(p.since) >= GiveUpAfter:
		return actExpire
	case resend == MayDuplicate && p.unknown >= maxUnknown:
		return actGiveUp
	case p.doubted && p.attempts == 0:
		return actSearch
	case p.absent >= p.attempts || resend == SameID:
		return actPost
	case p.settled < p.attempts:
		return actSettle
	case resend == MayDuplicate:
		return actPost
	}
	return actSearch
}

// searched takes in the error of a search, and reports whether to send the post again without knowing.
func (p *progress) searched(err error, now time.Time) (risk bool) {
	switch f := failureOf(err); {
	case f.retryAfter > 0 && !f.unsearchable: // a rate limit says nothing, and a flood can cause it
	case !f.unsearchable:
		p.unsearchable = time.Time{}
	case p.unsearchable.IsZero():
		p.unsearchable = now
	case now.Sub(p.unsearchable) >= searchFor && p.risked < maxRisked:
		p.unsearchable = time.Time{}
		p.risked++
		return true
	}

	return false
}

// A posting carries one Post to its end.
type posting struct {
	Post
	outbox  *Outbox
	task    *task
	channel Channel
	traits  Traits

	progress
	lastErr error
}

// predatesRestore reports whether a fleet that was lost may have sent the post, without an attempt in its backup.
func (p *posting) predatesRestore() bool {
	return !p.OwedSince.IsZero() && p.OwedSince.Before(p.outbox.LostUntil)
}

// run reports whether the post has arrived.
func (p *posting) run(ctx context.Context) bool {
	p.since = time.Now().UTC()
	p.doubted = p.traits.Resend == LookUp && p.predatesRestore()
	// A known outcome is recorded even if the seat has moved, which spares its next holder the search.
	for pauses := retry.Backoff(firstBackoff, maxBackoff); ctx.Err() == nil && (p.ended || p.fence() == nil); {
		switch done, err := p.advance(ctx); {
		case done:
			return p.why == ""
		case err == nil:
		case errors.Is(err, job.ErrNotYet):
			retry.Sleep(ctx, quickPost)
		case failureOf(err).permanent:
			p.ended, p.why = true, err.Error()
		case ctx.Err() != nil || p.fence() != nil || errors.Is(err, ErrOutdated):
			return false
		default:
			wait := min(max(pauses.NextBackOff(), failureOf(err).retryAfter), GiveUpAfter)
			p.lastErr = err
			p.task.delay.Store(new(fmt.Sprintf("%s cannot post to %s, and keeps trying: %v", p.Seat, p.traits.Name, err)))
			p.outbox.log.Warn("chat_reply_delayed", "seat", p.Seat, "event", p.ID, "err", err)
			if p.nextAction() == actSettle {
				wait -= p.traits.settleTime() // which follows
			}
			p.backOff(ctx, wait)
		}
	}
	return false
}

// advance reads the journal, where another node may have added steps, and takes one action.
func (p *posting) advance(ctx context.Context) (done bool, _ error) {
	brief, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	last, err := p.outbox.journal.LastReplyStep(brief, p.step(0))
	if end, done := last.(events.ReplyPosted); done || err != nil {
		if done {
			p.why = end.Why
		}
		return done, err
	}
	if attempt, ok := last.(events.ReplyAttempted); ok {
		p.attempts, p.since = attempt.Step(), attempt.Since
	}
	p.Since = p.since
	switch p.nextAction() {
	case actRecord:
		err = p.record(brief)
		return err == nil, err
	case actExpire:
		if p.ended, p.why = true, "given up after 24 hours"; p.lastErr != nil {
			p.why += ": " + p.lastErr.Error()
		}
	case actGiveUp:
		p.ended, p.why = true, fmt.Sprintf("given up after %d attempts that may have arrived: %v", p.unknown, p.lastErr)
	case actSettle:
		if retry.Sleep(ctx, p.traits.settleTime()) {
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
	if p.why == "" && p.attempts == 0 { // the attempt was lost in a restore, and the audit wants one before each message
		if err := p.outbox.journal.RecordReplyStep(ctx, events.ReplyAttempted{ReplyBody: p.step(1), Since: p.since}); err != nil {
			return err
		}
		p.attempts = 1
	}

	end := events.ReplyPosted{ReplyBody: p.step(p.attempts + 1), Message: p.message, Why: events.Shorten(p.why, maxWhy)}
	end.More = p.why == "" && p.Part+1 < len(p.task.parts)
	end.Last = !end.More
	if err := p.outbox.journal.RecordReplyStep(ctx, end); err != nil {
		return err
	}
	if end.Why != "" && end.Why != WhyTaken {
		p.outbox.log.Error("chat_reply_failed", "seat", p.Seat, "event", p.ID, "to", p.loggedTo(), "err", end.Why,
			"do", p.traits.Advice+"; the completion still has the reply")
	}
	return nil
}

// loggedTo returns the reply address as the node log may have it. That log outlives an erasure, so it gets only a digest
// of an address that may be a customer's.
func (p *posting) loggedTo() string {
	if p.Kind == KindDirect || p.traits.Machine { // the company file names these
		return p.To
	}
	return p.traits.Scheme + ":" + events.RowKey(p.To)
}

func (p *posting) search(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, searchTimeout)
	defer cancel()

	sought := p.Post
	if p.predatesRestore() {
		sought.Since = p.OwedSince
	}
	p.message, err = p.channel.Find(ctx, sought)

	refused := p.attempts == 0 && failureOf(err).permanent // to risk a copy is better than to give up what may never have been sent
	if refused || p.searched(err, time.Now()) {
		p.outbox.log.Warn("chat_reply_may_double", "seat", p.Seat, "event", p.ID, "err", err)
	} else if err != nil {
		p.report(ctx, err)
		return fmt.Errorf("cannot tell whether an earlier attempt arrived: %w", err)
	}
	if p.ended = p.message != ""; !p.ended {
		p.absent = p.attempts
		p.doubted = false
	}
	return nil
}

func (p *posting) post(ctx context.Context) (err error) {
	if err := p.awaitClearance(ctx); err != nil {
		return err
	}

	if err := p.channel.Prepare(ctx, p.Post); err != nil {
		p.report(ctx, err)
		return err
	}
	if !p.outbox.awaitTurn(ctx, p.channel, p.Post) {
		return nil
	}
	if err := p.current(ctx); err != nil {
		return err
	}

	p.task.sending.Store(true)
	defer p.task.sending.Store(false)
	if err := p.claim(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, p.traits.timeout())
	defer cancel()
	p.message, err = p.channel.Send(ctx, p.Post)
	p.report(ctx, err)

	err = withoutLinks(err)
	p.outbox.hold(p.channel, p.Post, failureOf(err).retryAfter)
	switch {
	case err == nil:
		p.ended = true
	case failureOf(err).notSent:
		p.absent = p.attempts
	default:
		p.unknown++
	}
	return err
}

// report says what a request has shown of the channel. A post to a customer that is refused for good may only have a bad address.
func (p *posting) report(ctx context.Context, err error) {
	if errors.Is(ctx.Err(), context.Canceled) {
		return
	}

	u := health.Use{Kind: health.Channel, Seat: p.Seat, Name: p.traits.Name}.Ended(err, p.To)
	switch {
	case p.traits.Machine: // all its posts have one address, which the company file names
		u.Name = p.To
		u.Case = ""
	case failureOf(err).permanent:
		u.Case = p.To
	}

	p.outbox.Health.Report(u)
}

// claim takes the right to make the next attempt. The step is write-once, so only one node gets it.
func (p *posting) claim(ctx context.Context) error {
	if err := p.fence(); err != nil {
		return err
	}
	deadline := time.Now().Add(journalTimeout)
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	if err := p.begin(ctx); err != nil {
		return err
	}
	if p.attempts++; !time.Now().Before(deadline) { // a successor may have stopped waiting for this attempt
		p.absent = p.attempts
		return errors.New("the event log confirmed the attempt too late")
	}
	return nil
}

// begin records the next attempt, unless the post speaks for an agent whose conversation a person has taken.
func (p *posting) begin(ctx context.Context) error {
	record := func() error {
		if p.clearance() != nil { // it has changed since awaitClearance
			return job.ErrNotYet
		}
		return p.outbox.journal.RecordReplyStep(ctx, events.ReplyAttempted{ReplyBody: p.step(p.attempts + 1), Since: p.since})
	}
	if p.unlessTaken == nil {
		return record()
	}
	err := p.unlessTaken(ctx, record)
	if errors.Is(err, job.ErrTaken) && p.clear != nil {
		return job.ErrNotYet
	}
	if errors.Is(err, job.ErrTaken) {
		return Permanent(job.ErrTaken)
	}
	return err
}
