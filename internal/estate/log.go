package estate

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/google/uuid"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

var errWrongStream = errors.New("ESTATE was recreated, emptied or restored")

// anchor is the newest EstateAnchored. Its generation is 0 if there is none.
type anchor struct {
	events.EstateAnchored
	position uint64 // in FLEET
}

func (s *Service) stream() broker.Stream { return s.Store.Stream(events.StreamEstate) }

func (s *Service) subject(k records.Key) string { return s.Store.Subjects().EstateRecord(k.Kind, k.ID) }

func (s *Service) markers() string { return s.Store.Subjects().Marker(events.StreamEstate, "") }

func createdAt(info broker.StreamInfo) string { return info.CreatedAt.UTC().Format(time.RFC3339Nano) }

// decode takes the result of a read. If that found nothing, it returns the zero event at position 0.
func decode[E events.Event](s *Service, m events.Message, err error) (e E, position uint64, _ error) {
	if errors.Is(err, events.ErrNotFound) {
		return e, 0, nil
	}
	if err != nil {
		return e, 0, err
	}
	r, err := events.Decode(s.Store.Subjects(), m)
	if err != nil {
		return e, 0, fmt.Errorf("%w: %w", events.ErrUnavailable, err) // a newer peer may be able to read it
	}
	e, _ = r.Event.(E)
	return e, m.Seq, nil
}

func (s *Service) readAnchor(ctx context.Context) (anchor, error) {
	m, err := broker.FactsOf(s.Store, events.StreamFleet).Last(ctx, s.Store.Subjects().EstateAnchor())
	e, position, err := decode[events.EstateAnchored](s, m, err)
	return anchor{e, position}, err
}

// newest reads the newest event of a subject of ESTATE from the leader. It avoids broker.Facts, which would wait
// for positions of a stream that a reanchor has replaced.
func (s *Service) newest(ctx context.Context, subject string) (events.Message, error) {
	m, err := s.stream().Last(ctx, subject)
	if err == nil && m.Foreign() {
		return broker.FactsOf(s.Store, events.StreamEstate).Last(ctx, subject)
	}
	return m, err
}

func (s *Service) readRecord(ctx context.Context, k records.Key) (records.Record, uint64, error) {
	m, err := s.newest(ctx, s.subject(k))
	return decode[records.Record](s, m, err)
}

// mark appends a marker to ESTATE.
func (s *Service) mark(ctx context.Context, a anchor) error {
	return s.Shell.AppendEstate(ctx, events.StreamEstate, events.StreamMarked{Stream: events.StreamEstate, Marker: uuid.NewString(), CreatedAt: a.CreatedAt})
}

// publish replaces the anchor by compare-and-set, with ESTATE's newest marker.
func (s *Service) publish(ctx context.Context, a anchor) (anchor, error) {
	m, err := s.newest(ctx, s.markers())
	if err != nil {
		return a, fmt.Errorf("read the newest marker of ESTATE: %w", err)
	}
	a.MarkerSeq, a.MarkerID = m.Seq, m.Header.Get(events.HeaderID)
	a.position, err = s.Shell.RecordEstate(ctx, a.EstateAnchored, a.position)
	return a, err
}

// verifyStream fails with errWrongStream unless ESTATE is the stream that the anchor describes.
func (s *Service) verifyStream(ctx context.Context, a anchor) (broker.StreamInfo, error) {
	info, err := s.stream().Info(ctx)
	switch {
	case a.Open:
		return info, fmt.Errorf("%w: the reanchor from node %s has not finished", errWrongStream, a.From)
	case err != nil:
		return info, err
	case createdAt(info) != a.CreatedAt:
		return info, fmt.Errorf("%w: it was created at %s, not at %s", errWrongStream, createdAt(info), a.CreatedAt)
	}
	return info, s.verifyEvent(ctx, a.MarkerSeq, a.MarkerID, false)
}

func (s *Service) verifyEvent(ctx context.Context, position uint64, id string, mayBePurged bool) error {
	m, err := s.stream().Get(ctx, position)
	switch gone := errors.Is(err, events.ErrNotFound); {
	case gone && mayBePurged:
		return nil
	case gone || err == nil && m.Header.Get(events.HeaderID) != id:
		return fmt.Errorf("%w: it no longer has the event at position %d", errWrongStream, position)
	}
	return err
}

// sharedRead lets concurrent callers share a read. Each gets the result of one that began after it asked.
type sharedRead[T any] struct {
	begun atomic.Uint64
	turn  chan struct{} // has one slot, which guards what follows
	done  uint64
	value T
}

func (r *sharedRead[T]) get(ctx context.Context, read func(context.Context) (T, error)) (value T, err error) {
	asked := r.begun.Load()
	select {
	case r.turn <- struct{}{}:
		defer func() { <-r.turn }()
	case <-ctx.Done():
		return value, fmt.Errorf("%w: %w", events.ErrUnavailable, ctx.Err())
	}
	if r.done > asked {
		return r.value, nil
	}
	number := r.begun.Add(1)
	if value, err = read(ctx); err == nil {
		r.done, r.value = number, value
	}
	return value, err
}
