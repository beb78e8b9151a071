package memory

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// DropWarm discards the copies that were prepared for handoffs, also those that are still being read. Call it after
// rows were erased from the log, of which no event tells.
func (m *Memories) DropWarm() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.erasures++
	clear(m.warm)
}

// Reread has the memory of a seat that this node holds at epoch follow the log, from which versions of the rows with
// some keys were erased.
func (m *Memories) Reread(ctx context.Context, handle string, epoch uint64, erased func(key string) bool) error {
	s := m.of(handle)
	if s == nil || s.fence.Tenure.Epoch != epoch || !s.isWhole() {
		return errcode.New(errcode.HolderUnavailable, "this node has not read the memory of seat %q yet, or has just released the seat", handle)
	}
	if err := s.dropErased(ctx, erased); err != nil { // first, so that the changes that wait build on none of them
		return err
	}
	s.flush(ctx) // so that the erasure's next search sees what was decided before
	if err := m.Settle(ctx, handle); err != nil {
		return err
	}

	// The writer may have heard only now of a row that was stored, and erased, while it waited for the answer.
	return s.dropErased(ctx, erased)
}

// dropErased replaces the rows with some keys by what the log has left of them.
func (s *seat) dropErased(ctx context.Context, erased func(key string) bool) error {
	var had map[events.RowID]uint64
	s.ask(func(k *knowledge.Seat) { had = k.Positions() })
	left := map[events.RowID]events.Recorded{}
	for id := range had {
		if _, key, _ := id.Split(); !erased(key) {
			continue
		}
		row, _, err := s.Shell.Row(ctx, s.handle, id)
		if err != nil {
			return err
		}
		left[id] = row
	}
	s.ask(func(k *knowledge.Seat) {
		for id, row := range left {
			if k.Position(id) != had[id] || row.Seq == had[id] { // written again, or not erased
				continue
			}
			if k.Drop(id); row.Event != nil {
				k.Apply(row)
			}
			if s.filled = 0; s.back != nil && slices.Contains(s.back.from, id) {
				s.back.kept = maxKept // the reflection has read the turn, and must store nothing more
			}
		}
	})

	return nil
}

// Settle returns once no copy of an earlier fenced change can still reach the log, where it would bring back a row or a
// job that was erased.
func (m *Memories) Settle(ctx context.Context, handle string) error {
	err := errDown
	if s := m.of(handle); s != nil { // the writer settles before it decides, even if there is nothing to write
		err = s.stored(ctx, func(*knowledge.Seat) (knowledge.Change, bool, error) { return knowledge.Change{}, true, nil })
	}
	if err != nil {
		return errcode.New(errcode.HolderUnavailable, "a change to the memory of seat %q may still be under way (%v); try again in a few seconds", handle, err)
	}
	return nil
}

func (s *seat) isWhole() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.whole
}

// anonymous replaces the scope of a tombstone, which may name a customer, by what Memories.Forgotten makes of it.
func (m *Memories) anonymous(ctx context.Context) (func(events.Event) events.Event, error) {
	if m.Forgotten == nil {
		return func(e events.Event) events.Event { return e }, nil
	}
	digest, err := m.Forgotten(ctx)
	return func(e events.Event) events.Event {
		if gone, is := e.(events.RowForgotten); is {
			gone.Origin.Scope = digest(gone.Origin.Scope)
			return gone
		}
		return e
	}, err
}
