package memory

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// preloadFresh is how long preloaded rows are used. A seat that waited longer for its other parts reads its own.
const preloadFresh = 2 * time.Second

// takeover is a memory that was taken over, and is not hydrated yet.
type takeover struct {
	seat *seat
	err  error
	rows []events.Message
	read time.Time // zero if the rows are not read
}

// Preload implements seat.Deps.Preload. It takes all memories over with one write, and reads the small ones together.
func (m *Memories) Preload(ctx context.Context, tenures []commands.Tenure) (discard func()) {
	loading, cancel := context.WithTimeout(ctx, openFor)
	defer cancel()
	all, positions := map[string]*takeover{}, map[string]uint64{}
	for i, opened := range m.Shell.OpenMemories(retry.Patient(loading), tenures) {
		handle := tenures[i].Lease.ID
		all[handle] = m.newTakeover(ctx, opened)
		if opened.Err == nil && !opened.Memory.First {
			positions[handle] = opened.Memory.Opened
		}
	}
	for handle, rows := range m.Rows.ReadEach(loading, positions) {
		all[handle].rows, all[handle].read = rows, time.Now()
	}
	for _, t := range tenures {
		m.preloaded.Store(t, all[t.Lease.ID])
	}
	return func() {
		for _, t := range tenures {
			m.preloaded.Delete(t)
		}
	}
}

func (m *Memories) newTakeover(ctx context.Context, opened commands.Opened) *takeover {
	if opened.Err != nil {
		return &takeover{err: opened.Err}
	}
	s := newSeat(ctx, m.Deps, opened.Memory)
	s.checkStream()
	return &takeover{seat: s}
}

// takeOver takes a memory over, unless Preload has.
func (m *Memories) takeOver(ctx context.Context, tenure commands.Tenure) *takeover {
	if t, ok := m.preloaded.LoadAndDelete(tenure); ok {
		return t.(*takeover)
	}

	opened, err := m.openings.Do(ctx, tenure)
	if err != nil {
		return &takeover{err: err}
	}

	return m.newTakeover(ctx, opened)
}
