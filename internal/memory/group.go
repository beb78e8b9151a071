package memory

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// maxGroup bounds the rows of one group commit.
const maxGroup = 256

// rowOf names the row that an event writes, if what is decided about that row does not depend on other rows that
// are written with it, and if nothing has to follow the write.
func rowOf(e events.Event) (row string, groups bool) {
	switch e := e.(type) {
	case events.CallBegun, events.CallReturned, events.NoteKept, events.PersonLearned:
		return string(events.IDOf(e.(events.MemoryEvent))), true
	case events.JobRecorded:
		return e.Key, true
	default:
		return "", false
	}
}

// nextGroup decides the first of the changes, as far as they can share a write. It stops at one that has nothing to
// write, because the rows before it may alter that.
func nextGroup(k *knowledge.Seat, waiting []*change) (group []knowledge.Change) {
	rows := map[string]bool{}
	for _, w := range waiting[:min(len(waiting), maxGroup)] {
		if w.series || w.totals != nil {
			break
		}
		c, known, err := w.decide(k)
		row, groups := rowOf(c.Event)
		if known || err != nil || !groups || rows[row] {
			break
		}
		group, rows[row] = append(group, c), true
	}
	return group
}

// writeGroup tries once to store the first of the changes with one write. It returns how many are stored, or else
// how many are to be written one by one, which finds out what is wrong and waits for the broker.
func (s *seat) writeGroup(waiting []*change) (stored, singly int) {
	if len(waiting) < 2 || s.settle() != nil {
		return 0, 1
	}
	var group []knowledge.Change
	var read uint64
	s.ask(func(k *knowledge.Seat) {
		group, read = nextGroup(k, waiting), k.UpTo()
	})
	if len(group) < 2 || slices.ContainsFunc(group, func(c knowledge.Change) bool { return s.readable(c) != nil }) {
		return 0, max(1, len(group))
	}
	writes := make([]commands.RowWrite, len(group))
	for i, c := range group {
		writes[i] = commands.RowWrite{Event: c.Event, Fenced: c.Fenced, Over: c.Over}
	}
	rows, err := s.Shell.StoreRows(s.life, s.fence, writes)
	if err != nil {
		return 0, len(group)
	}
	for i, row := range rows {
		c := waiting[i]
		if c.known = group[i].Repeated; rows[0].Seq <= read {
			c.err = s.setBack(group[i])
		}
		if c.err == nil {
			s.written(group[i], row)
		}
	}
	return len(rows), 0
}

// episodeWrite is an episode that waits for the write before it.
type episodeWrite struct {
	events.EpisodeRecorded
	stored chan bool // one slot
}

// keepEpisode stores a turn of this tenure, and takes it in. Episodes that come during a write share the next one.
// They do not pass through the writer, since they need no fence and must not wait behind a change that does.
// Errors are those of commands.Shell.KeepRow.
func (s *seat) keepEpisode(ctx context.Context, e events.EpisodeRecorded) error {
	s.mu.Lock()
	first, w := !s.keeping, episodeWrite{e, make(chan bool, 1)}
	if s.keeping = true; !first {
		s.episodes = append(s.episodes, w)
	}
	s.mu.Unlock()
	if first {
		defer s.keepWaiting()
	} else {
		select {
		case stored := <-w.stored:
			if stored {
				return nil
			}
		case <-ctx.Done():
			return fmt.Errorf("%w: %w", events.ErrUnknown, context.Cause(ctx))
		}
	}
	row, err := s.Shell.KeepRow(ctx, s.fence.Tenure, e, 0)
	if err == nil {
		s.recorded(row)
	}
	return err
}

// keepWaiting starts the write of the episodes that wait, if any do. Once the memory is closed, each turn writes its own.
func (s *seat) keepWaiting() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.closed && len(s.episodes) > 0 {
		group := s.episodes[:min(len(s.episodes), maxGroup)]
		linger := timing.Linger(len(group), len(s.runs.byID))
		s.writer.Go(func() {
			began := time.Now()
			s.keepGroup(group)
			if len(group) < maxGroup {
				retry.Sleep(s.life, max(linger, timing.Gather(len(group), time.Since(began))))
			}
			s.keepWaiting()
		})
		return
	}
	for _, w := range s.episodes {
		w.stored <- false
	}
	s.episodes, s.keeping = nil, false
}

// keepGroup tries once to store the first episodes. If that fails, each turn finds out about its own.
func (s *seat) keepGroup(group []episodeWrite) {
	writes := make([]commands.RowWrite, len(group))
	for i, w := range group {
		writes[i].Event = w.EpisodeRecorded
	}
	rows, err := s.Shell.StoreRows(s.life, s.fence, writes)
	if err == nil {
		group = group[:len(rows)]
	}
	s.recorded(rows...) // in the order of the log, or a reflection could pass over some
	for _, w := range group {
		w.stored <- err == nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.episodes = s.episodes[len(group):]
}
