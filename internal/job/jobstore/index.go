package jobstore

import (
	"context"
	"maps"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/mailid"
	"github.com/seat-tenure/tenure/internal/agent/tool/approval"
	"github.com/seat-tenure/tenure/internal/broker/follow"
)

// relistEvery bounds for how long a job that was erased is still counted. An erasure leaves no event to follow.
const relistEvery = 10 * time.Second

// Index keeps a summary of every job of the fleet, so that a list reads only the records that have changed since the
// last one. It is filled by its first use.
type Index struct {
	reader Reader
	lock   *semaphore.Weighted // guards what follows; unlike a mutex, a request can give up on it

	jobs     map[string]*job.Summary // by key; nil before the first scan
	sorted   []*job.Summary          // replaced, never changed; nil if jobs has changed since
	position follow.Position         // in MEMORIES, up to which jobs is current
	listed   time.Time

	takings   map[ofTaking]string // the jobs' ids, as of takingsAt
	takingsAt time.Time
}

// NewIndex returns an index that reads through r.
func NewIndex(r Reader) *Index { return &Index{reader: r, lock: semaphore.NewWeighted(1)} }

// Summaries returns all jobs, oldest first, as of the call or later. The caller must not change them.
func (x *Index) Summaries(ctx context.Context) ([]*job.Summary, error) {
	if err := x.lock.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer x.lock.Release(1)
	if err := x.refresh(ctx); err != nil {
		return nil, err
	}
	if x.sorted == nil {
		x.sorted = slices.SortedFunc(maps.Values(x.jobs), job.Older)
	}
	return x.sorted, nil
}

// takingsFor is how old the answers of Keeps and Taken may be. Each caller who waits for mail asks once a second.
const takingsFor = 500 * time.Millisecond

// ofTaking names a conversation of a seat that a person has, or mail that waits for her.
type ofTaking struct{ handle, conversation, mail string }

// Keeps reports whether some mail of a seat is kept for a person, who has not answered it.
func (x *Index) Keeps(ctx context.Context, handle, mailID string) (bool, error) {
	id, err := x.findTaking(ctx, ofTaking{handle: handle, mail: mailID})
	return id != "", err
}

// KeptFrom is Keeps, and also returns the mail's owner.
func (x *Index) KeptFrom(ctx context.Context, handle, mailID string) (_ mailid.Owner, kept bool, _ error) {
	id, err := x.findTaking(ctx, ofTaking{handle: handle, mail: mailID})
	if err != nil || id == "" {
		return mailid.Owner{}, false, err
	}
	j, err := x.reader.Get(ctx, handle, id)
	if err != nil {
		return mailid.Owner{}, false, err
	}

	return x.reader.KeptIn(ctx, []*job.Record{&j}, mailID)
}

// Taken reports whether a person has a conversation of a seat.
func (x *Index) Taken(ctx context.Context, handle, conversation string) (bool, error) {
	id, err := x.findTaking(ctx, ofTaking{handle: handle, conversation: conversation})
	return id != "", err
}

func (x *Index) findTaking(ctx context.Context, key ofTaking) (id string, _ error) {
	if err := x.lock.Acquire(ctx, 1); err != nil {
		return "", err
	}
	defer x.lock.Release(1)
	if time.Since(x.takingsAt) <= takingsFor {
		return x.takings[key], nil
	}
	if err := x.refresh(ctx); err != nil {
		return "", err
	}
	x.takings = map[ofTaking]string{}
	x.takingsAt = time.Now()
	for jobKey, s := range x.jobs {
		if !s.Taken() {
			continue
		}
		jobID := job.Record{Key: jobKey}.ID()
		x.takings[ofTaking{handle: s.Handle, conversation: s.Thread.Conversation}] = jobID
		for _, id := range s.Taking.Kept {
			x.takings[ofTaking{handle: s.Handle, mail: id}] = jobID
		}
	}
	return x.takings[key], nil
}

// Erased takes out a job that a reader has found to be gone.
func (x *Index) Erased(ctx context.Context, key string) {
	if x.lock.Acquire(ctx, 1) == nil {
		defer x.lock.Release(1)
		delete(x.jobs, key)
		x.sorted = nil
	}
}

func (x *Index) refresh(ctx context.Context) error {
	r := x.reader
	stream := r.Store.Stream(events.StreamMemories)
	info, err := stream.Info(ctx)
	if err != nil {
		return err
	}
	resumes := x.position.Resume(info.CreatedAt, info.Last)
	// Changes are read one by one, so after a long pause a scan takes fewer requests.
	if !resumes || x.jobs == nil || info.Last-x.position.Seq > scanBatch && time.Since(x.listed) > 6*relistEvery {
		x.jobs, x.sorted, x.listed = map[string]*job.Summary{}, nil, time.Now()
		if x.position.Seq, err = r.Scan(ctx, "", x.put); err != nil {
			x.jobs = nil
		}
		return err
	}
	x.position.Seq, err = r.Changes(ctx, x.position.Seq, info.Last, x.put)
	if err != nil || time.Since(x.listed) < relistEvery {
		return err
	}
	subjects, err := stream.Subjects(ctx, r.filter("", "*"))
	if err != nil {
		return err
	}
	for key, s := range x.jobs {
		if subjects[r.filter(s.Handle, key)] == 0 {
			delete(x.jobs, key)
			x.sorted = nil
		}
	}
	x.listed = time.Now()
	return nil
}

func (x *Index) put(j job.Record) {
	s := job.Summarize(j, approval.CallOf(j))
	if !j.Requested.IsZero() {
		s.Requested = approval.RequestOf(j)
	}
	x.jobs[j.Key], x.sorted = s, nil
}
