package estate

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	embedsPerTick    = 512
	embedsPerRequest = 32
	rejectedTicks    = 10 // for which a text that the endpoint rejected is skipped
)

// embedderState belongs to the goroutine of the duty.
type embedderState struct {
	ticks     int
	rejected  map[string]int // by digest: the tick
	deletions uint64         // of the index, when vectors were last dropped
	retryAt   time.Time      // as the endpoint asked
}

// Embed is a tick of the duty embeddings.
func (s *Service) Embed(ctx context.Context) error {
	r, err := s.viewLevel(ctx, func(*records.Catalog) {})
	if err != nil {
		return err
	}
	if err := cmp.Or(r.awaitVectors(ctx), r.dropVectors(ctx)); err != nil {
		return err
	}
	e := &r.embedder
	if e.ticks++; e.rejected == nil {
		e.rejected = map[string]int{}
	}
	maps.DeleteFunc(e.rejected, func(_ string, tick int) bool { return e.ticks-tick >= rejectedTicks })
	var pending []records.Record
	for k, digest := range r.index.unembedded(s.Embeddings) {
		if len(pending) == embedsPerTick || time.Now().Before(e.retryAt) {
			break
		}
		if e.rejected[digest] > 0 {
			continue
		}
		if w, err := r.stored(k); err == nil && records.Exists(w.Record) {
			pending = append(pending, w.Record)
		}
	}
	for batch := range slices.Chunk(pending, embedsPerRequest) {
		if err := r.embed(ctx, batch); err != nil {
			return err
		}
	}
	return nil
}

// awaitVectors waits for what earlier holders of the duty stored, so that no text is paid for twice.
func (r *replica) awaitVectors(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, routeTimeout)
	defer cancel()
	newest, err := r.Store.Stream(events.StreamVectors).Last(ctx, r.Store.Subjects().RecordVectors())
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return err
	}
	for {
		r.index.mu.Lock()
		reached := r.index.vectorsAt >= newest.Seq
		r.index.mu.Unlock()
		if reached {
			return nil
		}
		if !retry.Sleep(ctx, retryDelay) {
			return errors.New("this node has not read all of VECTORS yet")
		}
	}
}

// embed stores the vectors of a batch. If the endpoint rejects it, the halves are tried, so that one bad text does
// not hold up the others.
func (r *replica) embed(ctx context.Context, batch []records.Record) error {
	texts := make([]string, len(batch))
	for i, rec := range batch {
		texts[i] = embeddedText(rec)
	}
	vectors, err := r.Embeddings.Embed(ctx, texts)
	switch later, temporary := errors.AsType[*llm.LaterError](err); {
	case temporary:
		r.embedder.retryAt = time.Now().Add(min(later.After, time.Hour))
		return err
	case ctx.Err() != nil:
		return ctx.Err()
	case err != nil && len(batch) == 1:
		r.embedder.rejected[events.Digest(texts[0])] = r.embedder.ticks
		r.Log.Warn("record_not_embedded", "record", records.KeyOf(batch[0]).String(), "err", err)
		return nil
	case err != nil:
		if err := r.embed(ctx, batch[:len(batch)/2]); err != nil {
			return err
		}
		return r.embed(ctx, batch[len(batch)/2:])
	}
	embedded := make([]events.Event, len(batch))
	for i, v := range vectors {
		embedded[i] = events.RecordEmbedded{Kind: batch[i].Kind, ID: batch[i].ID, Digest: events.Digest(texts[i]), Model: v.Model, Width: len(v.Values), Values: v.Values}
	}
	return r.Shell.AppendEstate(ctx, events.StreamVectors, embedded...)
}

// dropVectors purges the vectors of deleted records, if any were deleted since it last did.
func (r *replica) dropVectors(ctx context.Context) error {
	r.index.mu.Lock()
	deletions := r.index.deletions
	r.index.mu.Unlock()
	if deletions == r.embedder.deletions {
		return nil
	}
	stream, subjects := r.Store.Stream(events.StreamVectors), r.Store.Subjects()
	orphans, upTo, err := stream.SubjectsAt(ctx, subjects.RecordVectors())
	if err != nil {
		return err
	}
	if _, err := r.viewLevel(ctx, func(c *records.Catalog) {
		for e := range c.All() {
			if !e.Deleted {
				delete(orphans, subjects.RecordVector(e.Kind, e.ID))
			}
		}
	}); err != nil {
		return err
	}
	for subject := range orphans {
		if err := stream.Purge(ctx, subject, upTo+1); err != nil {
			return err
		}
	}
	r.embedder.deletions = deletions
	return nil
}
