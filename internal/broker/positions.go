package broker

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/coalesce"
)

// A leader that was cut off or frozen answers reads until it learns of its successor, and both may answer the same request.
// What it has is true, but may not be all. It cannot acknowledge a write. So a process keeps the highest position that it
// knows of each stream, and writes a marker when it must know of what others have stored (docs/design/event-log.md).

// A highest is the highest of the numbers that it was raised to.
type highest struct{ atomic.Uint64 }

func (m *highest) raise(to uint64) {
	for now := m.Load(); to > now && !m.CompareAndSwap(now, to); {
		now = m.Load()
	}
}

// position is what a process knows of how far one stream has got.
type position struct {
	known    highest       // the stream has had this position
	lacks    atomic.Uint64 // a marker has shown that it was set back below this one, so a reader that asks again needs no other
	lostFrom atomic.Uint64 // the newest marker that was stored at a known position: what was there and after it is lost
	outdated atomic.Uint64 // counts the calls of Outdate
	renewed  highest       // that count when the newest acknowledged marker was sent
	marking  coalesce.Group[uint64]
}

// positions has a position for each stream. The zero value is ready to use.
type positions struct {
	streams sync.Map // a *position for each events.Stream

	mu        sync.Mutex
	inherited uint64 // Inherit has dealt with the claims up to this position
}

func (p *positions) of(st events.Stream) *position {
	found, ok := p.streams.Load(st)
	if !ok {
		found, _ = p.streams.LoadOrStore(st, new(position))
	}

	return found.(*position)
}

// Outdate makes later answers of Facts.End, and "not found" where subjects are written once, include all that these streams
// have stored by now. In a cluster, the first such answer about each stream costs a marker.
func Outdate(store Store, streams ...events.Stream) {
	for _, st := range streams {
		store.floors().streams.of(st).outdated.Add(1)
	}
}

// End is Stream.Info for one who must know of all that was stored before Outdate. Unlike Info, it may need room for a marker.
func (f Facts) End(ctx context.Context) (StreamInfo, error) {
	stream := f.store.Stream(f.name)
	if s, replicated := stream.(sureStream); replicated {
		if err := s.renew(ctx); err != nil {
			return StreamInfo{}, err
		}
	}

	return stream.Info(ctx)
}

// Inherit is Outdate for the streams in which earlier holders of a seat have recorded their work, and to which a takeover
// writes nothing. claimed is the position of the new holder's claim. One call covers all claims that are known by then, so
// a seat that wakes later costs no marker.
func (l *Log) Inherit(claimed uint64) {
	p := &l.store.floors().streams
	p.mu.Lock()
	defer p.mu.Unlock()

	if claimed > p.inherited {
		p.inherited = max(claimed, p.of(events.StreamFleet).known.Load())
		Outdate(l.store, events.StreamWork, events.StreamDead, events.StreamUsage)
	}
}

// InfoAt is Stream.Info for a reader that has got to a position. If the answer ends before that, the stream was set back.
func InfoAt(ctx context.Context, stream Stream, position uint64) (StreamInfo, error) {
	s, replicated := stream.(sureStream)
	if !replicated {
		return stream.Info(ctx)
	}

	before := s.lostFrom.Load()
	info, err := s.infoAt(ctx, position)
	if err != nil {
		return StreamInfo{}, err
	}
	if s.lostSince(before, position) { // the marker that showed it may have filled the gap
		info.Last = min(info.Last, position-1)
	}

	return info, nil
}

// lostSince reports whether a position was found to be lost since lostFrom was before. An older finding says nothing,
// because the reader may have read what has that position now.
func (p *position) lostSince(before, position uint64) bool {
	from := p.lostFrom.Load()
	return from != before && from <= position
}

func (s sureStream) infoAt(ctx context.Context, position uint64) (StreamInfo, error) {
	info, err := s.Info(ctx)
	if err != nil || info.Last >= position || s.lacks.Load() == position {
		return info, err
	}

	err = s.untilCurrent(ctx, markAfter, func(marker uint64) (_ bool, err error) {
		if marker > 0 && marker <= position {
			s.lacks.Store(position)
			return true, nil
		}
		info, err = s.Info(ctx)

		return info.Last >= position, err
	})

	return info, err
}

// markerSource is the writer of the markers that a read needs, in whichever process.
const markerSource events.Incarnation = "reader:00000000"

// renew writes a marker, if none was sent since the last call of Outdate.
func (s sureStream) renew(ctx context.Context) error {
	outdated := s.outdated.Load()
	if s.renewed.Load() >= outdated {
		return nil
	}

	_, err := s.shared(ctx, "renew", func(ctx context.Context) (uint64, error) {
		if s.renewed.Load() >= outdated {
			return 0, nil
		}

		return s.mark(ctx)
	})

	return err
}

// shared lets concurrent callers share a marker that is sent after they called. Whatever keeps it from being stored leaves
// their reads without an answer.
func (s sureStream) shared(ctx context.Context, key string, write func(context.Context) (uint64, error)) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, DefaultTimeout)
	defer cancel()

	seq, err := s.marking.Do(ctx, key, func() (uint64, error) { return write(ctx) })
	if err != nil {
		return 0, fmt.Errorf("%w: the leader of %s has stored no marker: %v", events.ErrUnavailable, s.stream, err) //nolint:errorlint // unavailable, and nothing else
	}

	return seq, nil
}

// mark writes a marker, and returns its position.
func (s sureStream) mark(ctx context.Context) (uint64, error) {
	outdated := s.outdated.Load()
	known := s.known.Load()

	info, err := s.Stream.Info(ctx)
	if err != nil {
		return 0, err
	}
	id, _, err := Marker{Store: s.store, Source: markerSource}.markIn(ctx, s.settings, info.CreatedAt)
	if err != nil {
		return 0, err
	}

	if id.MarkerSeq <= known { // the stream was set back, which is for those to judge who know its markers
		s.lostFrom.Store(id.MarkerSeq)
		s.known.Store(id.MarkerSeq)
	}
	s.renewed.raise(outdated)

	return id.MarkerSeq, nil
}
