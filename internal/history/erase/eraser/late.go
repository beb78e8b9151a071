package eraser

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// owedFor is how long after the completion a search for late writes is made up for, if no node could make it in time. For so
// long, completions show which conversations and ids of mail were used again.
const owedFor = streams.CompletionDays * 24 * time.Hour

// searchAgain makes a search for late writes that is due. It returns when to call it again, or zero if none is owed.
func (e *Eraser) searchAgain(ctx context.Context) (next time.Time) {
	due, next := e.searchesDue(time.Now())
	if len(due) == 0 {
		return next
	}

	alive, err := e.Fleet.Nodes(ctx)
	if err != nil {
		return time.Now().Add(retryEvery)
	}
	for _, s := range due {
		if searcher(s, alive) == e.Self && !e.backingOff(s.ID) {
			e.attempt(ctx, s.ID, func() error { return e.removeLate(ctx, s.ID, false) })
			return time.Now() // one at a time, so that a new erasure need not wait for all
		}
	}

	return time.Now().Add(retryEvery)
}

// searcher returns the process that looks for an erasure's late writes. It does no harm if two do.
func searcher(s erasure.State, alive []events.Incarnation) events.Incarnation {
	if len(alive) == 0 || slices.Contains(alive, s.Driver) {
		return s.Driver
	}
	return slices.Min(alive)
}

// catchUp removes what this process has written for an erasure's work while it could not be told to stop.
func (e *Eraser) catchUp(ctx context.Context, id string) error {
	if err := e.Here.Stop(ctx); err != nil {
		return err
	}
	if err := e.removeLate(ctx, id, true); err != nil {
		return err
	}
	e.caughtUp(id)
	return nil
}

// removeLate removes what was stored for an erasure's work after its last round. missed says that this process took no
// part in the rounds, and so has copies to drop even if the streams have nothing.
func (e *Eraser) removeLate(ctx context.Context, id string, missed bool) error {
	s, traces, err := e.findLate(ctx, id)
	if err != nil {
		return err
	}

	_, unfinished := e.late[id]
	if missed || unfinished || e.aftercareOf(id).Removing {
		if err := s.remove(ctx, id, traces, e.late[id]); err != nil {
			return err
		}
	}
	for _, seat := range e.state(id).Seats {
		if err := e.Files.EraseOrphans(ctx, seat); err != nil {
			return fmt.Errorf("erase late files of %s: %w", seat, err)
		}
	}

	if err := e.recordLate(ctx, events.ErasureFound{ID: id}); err != nil {
		return err
	}
	delete(e.late, id)
	e.searched(id, time.Now())

	return nil
}

// findLate searches for late writes, and notes them before any is removed.
func (e *Eraser) findLate(ctx context.Context, id string) (*scan, []finder.Trace, error) {
	set, err := e.recorded(ctx, id)
	if err != nil {
		return nil, nil, err
	}
	state := e.state(id)
	s := e.newScan(set, state.Kind, state.Subject, "")
	s.OnlyLateWrites(e.aftercareOf(id).Completed)

	traces, found, err := s.next(ctx, stored)
	if err != nil {
		return s, nil, err
	}
	if traces = finder.LateWrites(traces); len(traces) == 0 {
		return s, nil, nil
	}

	// An earlier attempt may have removed rows of which it could not tell the holders.
	work := slices.DeleteFunc(found.Work, set.HasWork)
	e.late[id] = slices.Compact(slices.Sorted(slices.Values(slices.Concat(work, e.late[id]))))
	// It names no mail, because that would mask the turns of mail that has the same id by now.
	late := events.ErasureFound{ID: id, Work: work, Waiting: found.Waiting, Parked: found.Parked, Seats: found.Seats}

	return s, traces, e.recordLate(ctx, late)
}

// recordLate appends to an erasure that is complete.
func (e *Eraser) recordLate(ctx context.Context, found events.ErasureFound) error {
	for _, part := range erasure.Split(found) {
		if err := e.record(ctx, e.state(found.ID), part); err != nil {
			return err
		}
	}
	return nil
}
