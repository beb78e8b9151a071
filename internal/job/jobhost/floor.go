package jobhost

import (
	"context"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/aggregates/job"
)

// floors orders the takings of a seat with the calls and posts that its agent begins. Those share the floor of their
// conversation while they are recorded, and a taking holds it whole while it is. The zero value is ready for use.
type floors struct {
	mu    sync.Mutex
	inUse map[string]*floor // by conversation; guarded by mu
}

type floor struct {
	*semaphore.Weighted
	users int // who hold it or wait for it; guarded by floors.mu
}

const wholeFloor = 1 << 30

// with calls fn while it holds so much of a conversation's floor.
func (all *floors) with(ctx context.Context, conversation string, share int64, fn func() error) error {
	all.mu.Lock()
	f := all.inUse[conversation]
	if f == nil {
		if all.inUse == nil {
			all.inUse = map[string]*floor{}
		}
		f = &floor{Weighted: semaphore.NewWeighted(wholeFloor)}
		all.inUse[conversation] = f
	}
	f.users++
	all.mu.Unlock()
	defer func() {
		all.mu.Lock()
		defer all.mu.Unlock()
		f.users--
		if f.users == 0 {
			delete(all.inUse, conversation)
		}
	}()
	if !f.TryAcquire(share) && f.Acquire(ctx, share) != nil { // Acquire alone refuses a context that has ended
		return context.Cause(ctx)
	}
	defer f.Release(share)
	return fn()
}

// Taken reports whether a person has a conversation of a seat that this node holds. For the agent, that lasts until her
// replies have been delivered or given up.
func (h *Host) Taken(handle, conversation string) bool {
	return slices.ContainsFunc(h.Records.Jobs(handle), func(j *job.Record) bool {
		return j.Taking != nil && j.Conversation == conversation && (job.Taken(*j) || job.Answering(*j))
	})
}

// WasTaken reports whether a conversation of a seat that this node holds has a taking, also one that has ended.
func (h *Host) WasTaken(handle, conversation string) bool {
	return len(takingsOf(h.Records.Jobs(handle), conversation)) > 0
}

// taking returns the job by which a person has a conversation, or nil.
func taking(jobs []*job.Record, conversation string) *job.Record {
	for _, j := range jobs {
		if j.Taking != nil && j.Conversation == conversation && job.Taken(*j) {
			return j
		}
	}
	return nil
}

// UnlessTaken calls begin, or returns job.ErrTaken if a person has the conversation. A taking is stored either before
// that check, or after begin has returned.
func (h *Host) UnlessTaken(ctx context.Context, handle, conversation string, begin func() error) error {
	s := h.of(handle)
	if conversation == "" {
		return begin()
	}
	if s == nil {
		return h.unlessTakenInLog(ctx, handle, conversation, begin)
	}
	return s.floors.with(ctx, conversation, 1, func() error {
		jobs := s.jobs()
		switch {
		case h.of(handle) != s: // jobs may be empty because the memory is down
			return changingHands(handle)
		case taking(jobs, conversation) != nil:
			return job.ErrTaken
		}
		return begin()
	})
}

// unlessTakenInLog is UnlessTaken for a seat whose lease this node has, but whose jobs are not up: it is being released, or
// retired. No taking can be stored meanwhile.
func (h *Host) unlessTakenInLog(ctx context.Context, handle, conversation string, begin func() error) error {
	jobs := map[string]*job.Record{}
	if _, err := h.reader().Scan(ctx, handle, func(j job.Record) { jobs[j.Key] = &j }); err != nil {
		return err
	}
	if taking(slices.Collect(maps.Values(jobs)), conversation) != nil {
		return job.ErrTaken
	}
	return begin()
}
