package coding

import (
	"context"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// followEvery is how often a holder asks the host of a running launch for news.
const followEvery = 2 * time.Second

// Hosts reaches the nodes that host local sandboxes; *sandbox.Router does.
type Hosts interface {
	Read(ctx context.Context, ref sandbox.Ref, file sandbox.File, offset int64) (sandbox.Chunk, error)
	// Absence returns how long the host of a launch is known to have been away, or 0.
	Absence(ctx context.Context, ref sandbox.Ref) time.Duration
}

// following is the goroutine with which a tenure follows one launch of a job. A job has at most one at a time.
type following struct {
	launch events.JobLaunch
	stop   func() // closes over; it may be called again
	over   chan struct{}
	done   chan struct{} // closed once it, and all earlier ones of the job, have ended
}

func newFollowing(launch events.JobLaunch) *following {
	over := make(chan struct{})
	return &following{launch: launch, stop: sync.OnceFunc(func() { close(over) }), over: over, done: make(chan struct{})}
}

// Follow keeps the followers of a job in line with its record: they run for as long as its launch does.
func (l *Launcher) Follow(key string) {
	if spec := l.seat.Get(key).Spec; l.Hosts == nil || spec == nil || !spec.Local() {
		return
	}

	var j job.Record
	var before, next *following
	l.track(key, func(t *launchState) {
		j = l.seat.Get(key) // under the lock, so that an older record never undoes what a newer one began
		before = t.following
		if before != nil && (!job.Runs(j) || before.launch != j.Sandbox) {
			before.stop()
		}
		if job.Runs(j) && (before == nil || before.launch != j.Sandbox) {
			next = newFollowing(j.Sandbox)
			t.following = next
		}
	})
	if next == nil {
		return
	}

	l.seat.Spawn(func(life context.Context) {
		defer close(next.done)
		if l.awaitEnd(life, before) != nil {
			return
		}

		var followers sync.WaitGroup
		defer followers.Wait()
		ctx, cancel := context.WithCancel(life)
		defer cancel()

		followers.Go(func() { l.copySteps(ctx, j) })
		followers.Go(func() { l.copyCheckpoints(ctx, j) })
		followers.Go(func() { l.giveParts(ctx, j) })
		followers.Go(func() { l.watchHost(ctx, j) })
		select {
		case <-next.over:
		case <-life.Done():
		}
	})
}

// AwaitFollowers returns once nothing follows the launches that a job has had. Call it only when none of them runs.
// It may fail once the tenure has ended.
func (l *Launcher) AwaitFollowers(ctx context.Context, key string) error {
	var f *following
	l.track(key, func(t *launchState) { f = t.following })

	return l.awaitEnd(ctx, f)
}

func (l *Launcher) awaitEnd(ctx context.Context, f *following) error {
	if f == nil {
		return nil
	}

	select {
	case <-f.done:
		return nil
	case <-l.life.Done(): // spawn may never have started it
		return context.Cause(l.life) //nolint:contextcheck // it is only asked why it ended
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
