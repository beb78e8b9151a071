package channel

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Journal keeps the steps of posts; *commands.Shell does.
type Journal interface {
	LastReplyStep(ctx context.Context, of events.ReplyBody) (events.Event, error)
	RecordReplyStep(ctx context.Context, step events.Event) error
}

const (
	maxPosting = 4096                   // posts under way on a node; more wait
	quickPost  = 250 * time.Millisecond // how long Deliver waits for a post that it starts
	maxRecheck = 5 * time.Second
)

// Outbox posts in the background, so that a slow service holds up no seat. The journal has all that must survive it.
type Outbox struct {
	// Health is told how attempts went. It is set before the first post, or not at all.
	Health health.Reporter
	// LostUntil is that of the restore which the fleet comes from, if any. It is set before the first post too.
	LostUntil time.Time

	journal Journal
	log     *slog.Logger
	running sync.WaitGroup

	mu       sync.Mutex // guards what follows
	closed   bool
	posting  map[string]*task        // by Post.Key
	unrouted map[string]unroutedPost // by Post.Key
	nextPost map[paceKey]time.Time
}

// A task sends the parts of one post, on a goroutine of its own.
type task struct {
	parts  []Post
	began  time.Time
	cancel context.CancelFunc
	done   chan struct{}
	delay  atomic.Pointer[string] // why the last attempt failed; nil if none has

	sending atomic.Bool // from before an attempt is recorded until it has returned
}

type paceKey struct{ seat, scheme, key string }

// NewOutbox returns an outbox. The caller must call Run.
func NewOutbox(journal Journal, log *slog.Logger) *Outbox {
	return &Outbox{journal: journal, log: log, posting: map[string]*task{}, unrouted: map[string]unroutedPost{}, nextPost: map[paceKey]time.Time{}}
}

// Run waits until ctx ends, then stops the posts under way. The seats' next holders finish them.
func (o *Outbox) Run(ctx context.Context) error {
	<-ctx.Done()
	o.mu.Lock()
	o.closed = true
	for _, p := range o.posting {
		p.cancel()
	}
	o.mu.Unlock()
	o.running.Wait()
	return nil
}

// Deliver sees to it that p is being posted, and returns when to ask again. Once the post has ended it returns the
// zero time, and an error if it was given up.
func (o *Outbox) Deliver(ctx context.Context, c Channel, p Post) (again time.Time, failed error) {
	all := o.parts(c, p)
	if ended, failed := o.ended(ctx, c, all); ended {
		return time.Time{}, failed
	}
	if err := p.clearance(); err != nil && !errors.Is(err, job.ErrTaken) { // or posts that wait could take all of maxPosting
		return recheck(p.written), nil
	}

	task, started := o.start(ctx, c, p, all)
	if task == nil {
		return time.Now().Add(maxRecheck), nil
	}
	if started {
		select {
		case <-task.done:
			if ended, failed := o.ended(ctx, c, all); ended {
				return time.Time{}, failed
			}
		case <-time.After(quickPost):
		}
	}

	return recheck(task.began), nil
}

// Delayed says, for each seat with a post that is being retried, why the oldest of them failed last.
func (o *Outbox) Delayed() map[string]string {
	o.mu.Lock()
	defer o.mu.Unlock()
	why, since := map[string]string{}, map[string]time.Time{}
	for _, t := range o.posting {
		if delay := t.delay.Load(); delay != nil {
			if seat := t.parts[0].Seat; why[seat] == "" || t.began.Before(since[seat]) {
				why[seat], since[seat] = *delay, t.began
			}
		}
	}
	return why
}

// parts returns the posts that carry p.
func (o *Outbox) parts(c Channel, p Post) (all []Post) {
	o.mu.Lock()
	t := o.posting[p.Key()]
	o.mu.Unlock()
	if t != nil { // a seat asks often, and splitting takes time
		return t.parts
	}
	for i, text := range c.Split(p.Text) {
		p.Part, p.Text = i, text
		all = append(all, p)
	}
	return all
}

func (o *Outbox) ended(ctx context.Context, c Channel, parts []Post) (ended bool, failed error) {
	ctx, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	for _, part := range parts {
		last, _ := o.journal.LastReplyStep(ctx, part.step(0)) // the posting reports a journal that does not answer
		switch end, ended := last.(events.ReplyPosted); {
		case !ended:
			return false, nil
		case end.Why == WhyTaken && part.clear != nil: // its queue has to know
			return true, job.ErrTaken
		case end.Why == WhyTaken:
			return true, nil
		case end.Why != "":
			return true, fmt.Errorf("the reply could not be posted to %s: %s", c.Traits().Name, end.Why)
		}
	}
	return true, nil
}

// start returns the task of p, or nil if there is no room for one.
func (o *Outbox) start(ctx context.Context, c Channel, p Post, parts []Post) (t *task, started bool) {
	key, room := p.Key(), maxPosting
	if !p.HasWords() && p.Kind != KindApology && p.Kind != KindNotice && p.Kind != KindEscalated { // strangers cause these cheaply, and must not crowd out replies
		room /= 4
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if t = o.posting[key]; t != nil || o.closed || len(o.posting) >= room {
		return t, false
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	t = &task{parts: parts, began: time.Now(), cancel: cancel, done: make(chan struct{})}
	o.posting[key] = t
	o.running.Go(func() {
		defer close(t.done)
		defer cancel()
		for _, part := range parts {
			if one := (posting{Post: part, outbox: o, task: t, channel: c, traits: c.Traits()}); !one.run(ctx) {
				break
			}
			t.delay.Store(nil)
		}
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.posting, key)
		maps.DeleteFunc(o.nextPost, func(_ paceKey, next time.Time) bool { return time.Now().After(next) })
	})
	return t, true
}

// pace returns the key of the posts that must be an interval apart from p. The interval is 0 if there are none.
func pace(c Channel, p Post) (_ paceKey, interval time.Duration) {
	key, interval := c.Pace(p.To)
	return paceKey{seat: p.Seat, scheme: c.Traits().Scheme, key: key}, interval
}

// awaitTurn waits until the seat may send p, and takes that turn.
func (o *Outbox) awaitTurn(ctx context.Context, c Channel, p Post) bool {
	key, interval := pace(c, p)
	for interval > 0 {
		o.mu.Lock()
		wait := time.Until(o.nextPost[key])
		if wait <= 0 {
			o.nextPost[key] = time.Now().Add(interval)
		}
		o.mu.Unlock()
		if wait <= 0 || !retry.Sleep(ctx, wait) {
			return wait <= 0
		}
	}
	return true
}

// hold delays the posts that are paced with p by their interval, or by d if that is longer.
func (o *Outbox) hold(c Channel, p Post, d time.Duration) {
	key, interval := pace(c, p)
	until := time.Now().Add(max(interval, d))
	o.mu.Lock()
	defer o.mu.Unlock()
	if interval > 0 && until.After(o.nextPost[key]) {
		o.nextPost[key] = until
	}
}
