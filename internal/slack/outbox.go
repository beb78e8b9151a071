package slack

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/retry"
)

// Kinds of post. Only a reply has the agent's words, and only a reply counts for K2.
const (
	KindReply   = ""
	KindApology = "apology"
	KindNotice  = "notice"
)

// A Post is one message for Slack. Seat, Kind and ID identify it.
type Post struct {
	Seat  string
	Kind  string
	ID    string // of the waking mail, or of the notice
	To    Address
	Text  string       // of a reply
	Token string       // the name of the bot token's secret
	Fence func() error // fails once this node may not act for the seat
}

func (p Post) text() string {
	switch p.Kind {
	case KindApology:
		return "Sorry, I could not finish this."
	case KindNotice:
		return "I am waiting for a person before I can continue."
	}
	return p.Text
}

// Journal keeps the steps of posts; *commands.Shell does.
type Journal interface {
	LastReplyStep(ctx context.Context, of events.ReplyBody) (events.Event, error)
	RecordReplyStep(ctx context.Context, step events.Event) error
}

const (
	maxPosting   = 4096                   // posts under way on a node; more wait
	quickPost    = 250 * time.Millisecond // how long Deliver waits for a post that it starts
	maxRecheck   = 5 * time.Second
	postInterval = time.Second // in one channel
)

// Outbox posts in the background, so that a slow Slack holds up no seat. The journal has all that must survive it.
type Outbox struct {
	api     *WebAPI
	journal Journal
	log     *slog.Logger
	running sync.WaitGroup

	mu       sync.Mutex // guards what follows
	closed   bool
	posting  map[postKey]*posting
	nextPost map[channelKey]time.Time
}

type (
	postKey    struct{ seat, kind, id string }
	channelKey struct{ seat, channel string }
)

// NewOutbox returns an outbox. The caller must call Run.
func NewOutbox(api *WebAPI, journal Journal, log *slog.Logger) *Outbox {
	return &Outbox{api: api, journal: journal, log: log, posting: map[postKey]*posting{}, nextPost: map[channelKey]time.Time{}}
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
func (o *Outbox) Deliver(ctx context.Context, p Post) (again time.Time, failed error) {
	if ended, failed := o.ended(ctx, p); ended {
		return time.Time{}, failed
	}
	task, started := o.start(ctx, p)
	if task == nil {
		return time.Now().Add(maxRecheck), nil
	}
	if started {
		select {
		case <-task.done:
			if ended, failed := o.ended(ctx, p); ended {
				return time.Time{}, failed
			}
		case <-time.After(quickPost):
		}
	}
	return time.Now().Add(min(max(time.Since(task.began)/8, quickPost), maxRecheck)), nil
}

func (o *Outbox) ended(ctx context.Context, p Post) (ended bool, failed error) {
	ctx, cancel := context.WithTimeout(ctx, journalTimeout)
	defer cancel()
	last, _ := o.journal.LastReplyStep(ctx, p.step(0)) // the posting reports a journal that does not answer
	end, ended := last.(events.ReplyPosted)
	if end.Why != "" {
		failed = errors.New("the reply could not be posted to Slack: " + end.Why)
	}
	return ended, failed
}

// start returns the posting of p, or nil if there is no room for one.
func (o *Outbox) start(ctx context.Context, p Post) (task *posting, started bool) {
	key := postKey{p.Seat, p.Kind, p.ID}
	o.mu.Lock()
	defer o.mu.Unlock()
	if task = o.posting[key]; task != nil || o.closed || len(o.posting) >= maxPosting {
		return task, false
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	task = &posting{Post: p, outbox: o, began: time.Now(), cancel: cancel, done: make(chan struct{})}
	o.posting[key] = task
	o.running.Go(func() {
		defer close(task.done)
		defer cancel()
		task.run(ctx)
		o.mu.Lock()
		defer o.mu.Unlock()
		delete(o.posting, key)
		maps.DeleteFunc(o.nextPost, func(_ channelKey, next time.Time) bool { return time.Now().After(next) })
	})
	return task, true
}

// awaitChannel waits until the seat may post in p's channel, and takes that turn.
func (o *Outbox) awaitChannel(ctx context.Context, p Post) bool {
	key := channelKey{p.Seat, p.To.Channel}
	for {
		o.mu.Lock()
		wait := time.Until(o.nextPost[key])
		if wait <= 0 {
			o.nextPost[key] = time.Now().Add(postInterval)
		}
		o.mu.Unlock()
		if wait <= 0 || !retry.Sleep(ctx, wait) {
			return wait <= 0
		}
	}
}

// holdChannel keeps the seat from posting in p's channel for d.
func (o *Outbox) holdChannel(p Post, d time.Duration) {
	key, until := channelKey{p.Seat, p.To.Channel}, time.Now().Add(d)
	o.mu.Lock()
	defer o.mu.Unlock()
	if until.After(o.nextPost[key]) {
		o.nextPost[key] = until
	}
}
