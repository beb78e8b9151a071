package jobhost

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

// follow keeps the followers of a job in line with its record: they run for as long as its launch does.
func (s *seat) follow(key string) {
	if spec := s.get(key).Spec; s.Hosts == nil || spec == nil || !spec.Local() {
		return
	}

	var j job.Record
	var before, next *following
	s.track(key, func(t *tracked) {
		j = s.get(key) // under the lock, so that an older record never undoes what a newer one began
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

	s.spawn(func(life context.Context) {
		defer close(next.done)
		if s.awaitEnd(life, before) != nil {
			return
		}

		var followers sync.WaitGroup
		defer followers.Wait()
		ctx, cancel := context.WithCancel(life)
		defer cancel()

		followers.Go(func() { s.copySteps(ctx, j) })
		followers.Go(func() { s.copyCheckpoints(ctx, j) })
		followers.Go(func() { s.watchHost(ctx, j) })
		select {
		case <-next.over:
		case <-life.Done():
		}
	})
}

// awaitFollowers returns once nothing follows the launches that a job has had. Call it only when none of them runs.
func (s *seat) awaitFollowers(ctx context.Context, key string) error {
	var f *following
	s.track(key, func(t *tracked) { f = t.following })

	return s.awaitEnd(ctx, f)
}

func (s *seat) awaitEnd(ctx context.Context, f *following) error {
	if f == nil {
		return nil
	}

	select {
	case <-f.done:
		return nil
	case <-s.life.Done(): // spawn may never have started it
		return changingHands(s.handle())
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
