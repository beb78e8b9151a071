package eraser

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/history/erase/finder"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// copiesKeptFor is how long after an erasure's end a client can still ask for its Copies. They may name customers.
const copiesKeptFor = 10 * time.Minute

// Copies returns what an erasure has left with others. It is nil unless this process began that erasure lately.
func (e *Eraser) Copies(id string) *erasure.Copies {
	kept, _ := e.copies.Load(id)
	copies, _ := kept.(*erasure.Copies)
	return copies
}

// keepCopies notes the copies of what an erasure's first search has found. A later search would miss some, since her rows go.
func (s *scan) keepCopies(ctx context.Context, id string, found []finder.Trace) error {
	if len(s.state(id).Seats) > 0 {
		return nil
	}
	copies, err := s.findCopies(ctx, found)
	if err == nil {
		s.copies.Store(id, copies)
	}
	return err
}

// expireCopies forgets those of erasures that have ended long enough ago, and reports whether any are left.
func (e *Eraser) expireCopies() (left bool) {
	for key := range e.copies.Range {
		id, _ := key.(string)
		if s := e.state(id); s.Done() && time.Since(s.Completed) > copiesKeptFor {
			e.copies.Delete(id)
		} else {
			left = true
		}
	}
	return left
}

// findCopies reads the memory and the records of her seats once more, now that her rows are known.
func (s *scan) findCopies(ctx context.Context, found []finder.Trace) (*erasure.Copies, error) {
	search := s.CopiesOf(found)
	for _, t := range s.answered {
		search.AddAnswered(t)
	}

	for _, st := range streams.Searched() {
		span := follow.Span{From: 1, To: s.read[st], Filters: search.Filters(s.Store.Subjects(), st)}
		if span.To == 0 || len(span.Filters) == 0 {
			continue
		}
		if streams.Of(st).Compacted { // the record of a job may have been replaced since
			span.To = follow.End
		}

		for m, err := range follow.Read(ctx, s.Store.Stream(st), span) {
			if err != nil {
				return nil, fmt.Errorf("search %s for copies: %w", st, err)
			}
			search.Add(s.Store.Subjects(), m, m.Seq > s.read[st])
		}
	}

	return search.Copies(), nil
}
