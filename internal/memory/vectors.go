package memory

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Limits of filling in vectors.
const (
	maxTexts  = 64               // of one request to the endpoint
	maxRound  = 10_000           // rows of one round
	asideFor  = time.Hour        // then a text that was refused is tried again
	storedFor = 10 * time.Second // for one batch
)

// unfilled is a row that lacks a vector.
type unfilled struct {
	*seat
	id events.RowID
}

// filling gives vectors to rows that are new or have those of another model, until ctx ends.
func (m *Memories) filling(ctx context.Context) {
	if m.meanings.endpoint == nil {
		return
	}
	tick := time.NewTicker(writeEvery)
	defer tick.Stop()
	for {
		m.meanings.prepare(ctx)
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
			m.fill(ctx)
		}
	}
}

// fill is one round. It ends early when the endpoint fails, or refuses a text that it gets alone.
func (m *Memories) fill(ctx context.Context) {
	var todo []unfilled
	for _, s := range m.all() {
		if len(todo) < maxRound {
			todo = append(todo, s.lacking(m.meanings.model())...)
		}
	}
	for size := maxTexts; len(todo) > 0; {
		size = min(size, len(todo))
		err := m.give(ctx, todo[:size])
		switch {
		case err == nil:
			todo, size = todo[size:], min(2*size, maxTexts)
		case ctx.Err() != nil || errors.Is(err, errResting):
			return
		case size > 1: // it may be about one of them
			size /= 2
		default:
			todo[0].putAside(todo[0].id)
			todo[0].Log.Warn("memory_text_refused", "row", todo[0].id, "err", logsafe.Own(todo[0].Log, err), "do", "nothing: the row is found by its words, and asked for again after an hour")
			return
		}
	}
}

// give gets the vectors of some rows, and stores them.
func (m *Memories) give(ctx context.Context, rows []unfilled) error {
	var texts []string
	var of []unfilled
	var versions []uint64
	for _, r := range rows {
		if row, there := r.row(r.id); there {
			text, _ := row.Says()
			texts, of, versions = append(texts, shorten.Runes(text, maxMeant, "")), append(of, r), append(versions, row.Seq)
		}
	}
	if len(texts) == 0 {
		return nil
	}
	vectors, err := m.meanings.ask(ctx, texts)
	if err != nil {
		return err
	}
	bySeat := map[*seat]map[events.RowID]events.RowVector{}
	for i, r := range of {
		if bySeat[r.seat] == nil {
			bySeat[r.seat] = map[events.RowID]events.RowVector{}
		}
		bySeat[r.seat][r.id] = events.RowVector{Of: versions[i], Values: vectors[i].Values}
	}
	ctx, cancel := context.WithTimeout(ctx, storedFor)
	defer cancel()
	for s, vectors := range bySeat {
		s.keepVectors(ctx, m.meanings.model(), vectors)
	}
	return nil
}

// vectorsAt is how the subjects of the seat's vectors begin.
func (s *seat) vectorsAt() string {
	return strings.TrimSuffix(s.Subjects.Memory(s.handle), ">") + string(events.KindVector) + "."
}

// takeVectors folds the vectors that the seat came with.
func (s *seat) takeVectors(rows []events.Message) {
	for _, msg := range rows {
		if s.life.Err() != nil {
			return
		}
		_, _ = s.take(msg) // a damaged pack is computed again
	}
	s.mu.Lock()
	s.whole = true
	s.mu.Unlock()
}

// lacking lists rows without a vector of the model. While the broker takes no changes, there are none.
func (s *seat) lacking(model events.EmbeddingModel) []unfilled {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.whole || s.filled == s.knows.UpTo() || s.stalled() {
		return nil
	}
	ids := s.knows.Lacking(model)
	if len(ids) == 0 {
		s.filled = s.knows.UpTo()
	}
	maps.DeleteFunc(s.aside, func(_ events.RowID, refused time.Time) bool { return time.Since(refused) >= asideFor })
	ids = slices.DeleteFunc(ids, func(id events.RowID) bool { return !s.aside[id].IsZero() })
	all := make([]unfilled, len(ids))
	for i, id := range ids {
		all[i] = unfilled{s, id}
	}
	return all
}

// row returns a row if its vector could be stored now.
func (s *seat) row(id events.RowID) (row knowledge.Row, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	row, ok = s.knows.Row(id)
	return row, ok && !s.closed && !s.stalled()
}

func (s *seat) putAside(id events.RowID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.aside[id] = time.Now()
}

// keepVectors stores vectors. It waits until ctx ends; the writing goes on, also while the seat is
// released.
func (s *seat) keepVectors(ctx context.Context, model events.EmbeddingModel, vectors map[events.RowID]events.RowVector) {
	c, err := s.submit(&change{series: true, decide: func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		return k.KeepVectors(s.handle, model, vectors)
	}})
	if err != nil {
		return // the seat's next holder asks for them
	}
	select {
	case <-c.done:
	case <-ctx.Done():
	}
}

// looseVectors decides which pack to write without the vectors of rows that are gone.
func (s *seat) looseVectors(k *knowledge.Seat) (knowledge.Change, bool, error) {
	return k.DropVectors(s.handle)
}

// dropVectors removes the vectors of rows that are gone.
func (s *seat) dropVectors() {
	known := false
	s.ask(func(k *knowledge.Seat) { _, known, _ = s.looseVectors(k) })
	if !known {
		_, _ = s.submit(&change{series: true, decide: s.looseVectors}) // if it is refused, the next tick tries again
	}
}
