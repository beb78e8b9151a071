package memory

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// jobRows are the newest records of a seat's jobs. They share the memory's hydration and its writer, because a
// second writer would fence the first, but no agent recalls them and learning leaves them alone.
type jobRows struct {
	all []*events.JobRecorded // replaced on every change, so readers need no copy
	at  map[string]uint64     // their positions, by key

	published atomic.Pointer[[]*events.JobRecorded] // all, for readers who do not take the seat's lock
}

func (r *jobRows) set(all []*events.JobRecorded) {
	r.all = all
	r.published.Store(&all)
}

func (r *jobRows) index(key string) int {
	return slices.IndexFunc(r.all, func(j *events.JobRecorded) bool { return j.Key == key })
}

func (r *jobRows) apply(rec events.Recorded) {
	j, ok := rec.Event.(events.JobRecorded)
	if ok && rec.Seq > r.at[j.Key] {
		r.put(j, rec.Seq)
	}
}

func (r *jobRows) put(j events.JobRecorded, seq uint64) {
	if r.at == nil {
		r.at = map[string]uint64{}
	}
	all := slices.Clone(r.all)
	if i := r.index(j.Key); i >= 0 {
		all[i] = &j
	} else {
		all = append(all, &j)
	}
	r.at[j.Key] = seq
	r.set(all)
}

// Jobs returns the job records of a seat that this node holds. The caller must not change them.
func (m *Memories) Jobs(handle string) []*events.JobRecorded {
	if s := m.of(handle); s != nil {
		if jobs := s.jobs.published.Load(); jobs != nil {
			return *jobs
		}
	}
	return nil
}

// StoreJob stores j in place of the record whose Change is over ("" for none), and returns its position. The error is
// events.ErrConflict if the job has another record, and runner.ErrFenced if j's tenure no longer has the memory (F1).
func (m *Memories) StoreJob(ctx context.Context, j events.JobRecorded, over string) (position uint64, err error) {
	s := m.of(j.Handle)
	if s == nil || s.fence.Tenure.Epoch != j.Epoch {
		return 0, fmt.Errorf("%w: %w", runner.ErrFenced, errDown)
	}
	stale := false
	err = s.stored(ctx, func(*knowledge.Seat) (knowledge.Change, bool, error) {
		current := ""
		if i := s.jobs.index(j.Key); i >= 0 {
			current = s.jobs.all[i].Change
		}
		stale = current != over && current != j.Change
		return knowledge.Change{Event: j, Fenced: true}, stale || current == j.Change, nil
	})
	switch {
	case errors.Is(err, errPending):
		return 0, fmt.Errorf("%w: %w", events.ErrUnknown, err)
	case errors.Is(err, errDown), errors.As(err, new(*aggregates.FencedError)):
		return 0, fmt.Errorf("%w: %w", runner.ErrFenced, err)
	case err != nil:
		return 0, err
	case stale:
		return 0, events.ErrConflict
	}
	s.ask(func(*knowledge.Seat) { position = s.jobs.at[j.Key] })
	return position, nil
}

// JobDropped takes out a job that was removed from the log.
func (m *Memories) JobDropped(handle, key string) {
	if s := m.of(handle); s != nil {
		s.ask(func(*knowledge.Seat) {
			s.jobs.set(slices.DeleteFunc(slices.Clone(s.jobs.all), func(j *events.JobRecorded) bool { return j.Key == key }))
			delete(s.jobs.at, key)
		})
	}
}

// forgetJobs erases the ended jobs of a turn, and describes those that remain. It comes before the turn is
// forgotten, which removes the link to them.
func (m *Memories) forgetJobs(ctx context.Context, s *seat, w Wish, id events.RowID) (copies []string, err error) {
	var mail []string
	s.ask(func(k *knowledge.Seat) { mail = k.MailOf(id) })
	if m.ForgetJobs == nil || len(mail) == 0 || w.Epoch != s.fence.Tenure.Epoch {
		return nil, nil
	}
	return m.ForgetJobs(ctx, s.handle, mail)
}
