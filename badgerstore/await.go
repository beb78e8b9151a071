package badgerstore

import (
	"context"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
	"github.com/seat-tenure/tenure/projections"
)

// ErrTooManyWaiters: more calls wait for completions than the store takes.
var ErrTooManyWaiters = errors.New("too many requests wait for completions on this node")

// waiter is shared by all who wait for one completion.
type waiter struct {
	done  chan struct{} // closed when there is a reason to look again
	users int
	// told is the completion as the batch that had it stored it, which spares a read. It is set, if at all, before done is
	// closed. Its slices and its detail are shared, and nobody may change them.
	told *projections.Completion
}

func waitKey(handle, eventID string) string { return handle + "\n" + eventID }

// AwaitCompletion returns the completion of the event by the seat as soon as
// the copy of WORK has it. It waits through copies that are not served. Errors:
// the cause of ctx's end, ErrTooManyWaiters, ErrClosed.
func (s *Store) AwaitCompletion(ctx context.Context, handle, eventID string) (projections.Completion, error) {
	key := waitKey(handle, eventID)
	for {
		w, err := s.enlist(key)
		if err != nil {
			return projections.Completion{}, err
		}
		c, found, err := s.completion(handle, eventID)
		if err == nil && !found {
			select {
			case <-w.done:
				if w.told != nil {
					c, found = *w.told, true
				}
			case <-ctx.Done():
				err = fmt.Errorf("await the completion of %s by %s: %w", eventID, handle, context.Cause(ctx))
			}
		}
		s.dismiss(key, w)
		if err != nil || found {
			return c, err
		}
	}
}

// AwaitPosition returns as soon as the copy of st was read up to that position,
// or with the cause of ctx's end, or ErrClosed.
func (s *Store) AwaitPosition(ctx context.Context, st events.Stream, position uint64) error {
	for {
		changed := s.Changed() // before looking, so that no change falls between
		s.mu.Lock()
		closed, c := s.closed, s.copies[st]
		reached := c != nil && c.checkpoint.Seq >= position
		s.mu.Unlock()
		switch {
		case closed:
			return ErrClosed
		case reached:
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("await position %d of %s: %w", position, st, context.Cause(ctx))
		}
	}
}

// completion looks once; a copy that is not served has nothing yet.
func (s *Store) completion(handle, eventID string) (c projections.Completion, found bool, err error) {
	err = s.View(func(v projections.View) (err error) {
		c, found, err = v.Completion(handle, eventID)
		return err
	})
	if errors.Is(err, projections.ErrNotServed) {
		return projections.Completion{}, false, nil
	}
	return c, found, err
}

func (s *Store) enlist(key string) (*waiter, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.waiters >= maxWaiters {
		return nil, ErrTooManyWaiters
	}
	w := s.waiting[key]
	if w == nil {
		w = &waiter{done: make(chan struct{})}
		s.waiting[key] = w
	}
	w.users++
	s.waiters++
	return w, nil
}

func (s *Store) dismiss(key string, w *waiter) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.waiters--
	if w.users--; w.users == 0 && s.waiting[key] == w {
		delete(s.waiting, key)
	}
}

// completions has the rows of a batch's completions by waitKey. A row is nil if nobody waited for it, or it was not read.
type completions map[string]*projections.Completion

// completionsOf reads what callers wait for from the rows of a batch, once all its events are applied: an erasure, or a
// later event of the batch, may have masked it. These rows remember their values, so nothing is decoded.
func (s *Store) completionsOf(rows projections.Rows, applied []events.Recorded) completions {
	all := completions{}
	for _, r := range applied {
		e, is := r.Event.(events.TurnCompleted)
		if !is {
			continue
		}

		key := waitKey(e.Handle, e.EventID)
		all[key] = nil
		if !s.awaited(key) {
			continue
		}
		if c, found, err := projections.CompletionIn(rows, e.Handle, e.EventID); err == nil && found {
			all[key] = &c
		}
	}

	return all
}

// linger lets completions collect for the next commit, if many callers wait for some. A commit costs less than a write to
// the event log, so it rests for a part of the time only.
func (s *Store) linger(ctx context.Context, st events.Stream, committed Batch) {
	if st != events.StreamWork || !committed.CaughtUp {
		return
	}

	s.mu.Lock()
	pause := timing.Linger(len(committed.Events), s.waiters) / 3
	s.mu.Unlock()
	if pause > 0 {
		retry.Sleep(ctx, pause)
	}
}

func (s *Store) awaited(key string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.waiting[key] != nil
}

// wakeLocked wakes those who wait for what was just committed. While a copy is not served, they must ask the view, which
// knows what it may answer.
func (s *Store) wakeLocked(committed completions) {
	for key, c := range committed {
		w := s.waiting[key]
		if w == nil {
			continue
		}
		if len(s.refused) == 0 {
			w.told = c
		}
		close(w.done)
		delete(s.waiting, key)
	}
}

func (s *Store) wakeAllLocked() {
	for key, w := range s.waiting {
		close(w.done)
		delete(s.waiting, key)
	}
}
