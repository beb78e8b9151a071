package broker

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// Limits of asking again after a stale answer. No conclusion rests on them.
const (
	staleAgainMax = 50 * time.Millisecond
	// markAfter is how long a stream may seem shorter than it was before a marker shows whether it is.
	markAfter = 500 * time.Millisecond
)

// sureStream is a stream of a cluster, whose leader may have been deposed. These answers come from a copy that has the
// known position: Info, Subjects, "not found" from Get, and "not found" from Last where subjects are written once. The
// broker's own "not found" names neither a position nor a server, so a second request about the leader would prove nothing.
//
// The other answers may be old. A caller must check them with a conditional write, or only lose time by them.
type sureStream struct {
	Stream
	settings
	*position
	store Store
}

func newSureStream(store Store, s Stream, of settings) sureStream {
	return sureStream{s, of, store.floors().streams.of(of.stream), store}
}

func (s sureStream) stored(seq uint64, err error) (uint64, error) {
	s.known.raise(seq)
	return seq, err
}

func (s sureStream) read(m events.Message, err error) (events.Message, error) {
	s.known.raise(m.Seq)
	return m, err
}

// Append implements Stream.
func (s sureStream) Append(ctx context.Context, w events.Write) (uint64, error) {
	return s.stored(s.Stream.Append(ctx, w))
}

// AppendBatch implements Stream.
func (s sureStream) AppendBatch(ctx context.Context, ws []events.Write) (uint64, error) {
	return s.stored(s.Stream.AppendBatch(ctx, ws))
}

// Next implements Stream.
func (s sureStream) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	return s.read(s.Stream.Next(ctx, filter, from))
}

// Get implements Stream. A message at a known position is gone if a copy has a later one without it. If the
// stream's last messages are all gone, a marker becomes that later one.
func (s sureStream) Get(ctx context.Context, seq uint64) (events.Message, error) {
	m, err := s.read(s.Stream.Get(ctx, seq))
	if !errors.Is(err, events.ErrNotFound) || seq == 0 || seq > s.known.Load() {
		return m, err
	}

	err = s.untilCurrent(ctx, 0, func(uint64) (bool, error) {
		if m, err = s.Next(ctx, s.filter(), seq); noAnswer(err) {
			return false, err
		}

		return err == nil || seq > s.known.Load(), nil
	})
	if err == nil && m.Seq != seq {
		return events.Message{}, events.ErrNotFound
	}

	return m, err
}

// Last implements Stream. What is written once is asked for to learn whether work is done, and no write after it would
// notice a wrong answer. So "there is none" counts only from a list of subjects, which comes with its copy's position.
// What it finds under a wildcard may not be the newest.
func (s sureStream) Last(ctx context.Context, filter string) (events.Message, error) {
	m, err := s.read(s.Stream.Last(ctx, filter))
	if !s.once || !errors.Is(err, events.ErrNotFound) {
		return m, err
	}

	if doubt := s.renew(ctx); doubt != nil {
		return m, doubt
	}

	switch kept, doubt := s.Subjects(ctx, filter); {
	case doubt != nil:
		return m, doubt
	case len(kept) == 0:
		return m, err
	}

	err = s.untilCurrent(ctx, markAfter, func(uint64) (bool, error) {
		if m, err = s.read(s.Stream.Last(ctx, filter)); noAnswer(err) {
			return false, err
		}

		return err == nil, nil
	})

	return m, err
}

// Info implements Stream.
func (s sureStream) Info(ctx context.Context) (info StreamInfo, _ error) {
	err := s.untilReached(ctx, func() (_ uint64, err error) {
		info, err = s.Stream.Info(ctx)
		return info.Last, err
	})
	if err != nil {
		return StreamInfo{}, err
	}

	return info, nil
}

// Subjects implements Stream.
func (s sureStream) Subjects(ctx context.Context, filter string) (map[string]uint64, error) {
	counts, _, err := s.SubjectsAt(ctx, filter)
	return counts, err
}

// SubjectsAt implements Stream.
func (s sureStream) SubjectsAt(ctx context.Context, filter string) (counts map[string]uint64, upTo uint64, _ error) {
	err := s.untilReached(ctx, func() (_ uint64, err error) {
		counts, upTo, err = s.Stream.SubjectsAt(ctx, filter)
		return upTo, err
	})
	if err != nil {
		return nil, 0, err
	}

	return counts, upTo, nil
}

// untilReached repeats a question until the copy that answers ends at or after the position that was known before.
func (s sureStream) untilReached(ctx context.Context, ask func() (end uint64, _ error)) error {
	known := s.known.Load()

	return s.untilCurrent(ctx, markAfter, func(uint64) (bool, error) {
		end, err := ask()
		if err != nil {
			return false, err
		}
		s.known.raise(end)

		return end >= min(known, s.known.Load()), nil // it falls if the stream was set back
	})
}

// untilCurrent repeats a question until its answer will do or it fails. If that takes longer than patience, it writes one marker,
// whose position ask is told from then on.
func (s sureStream) untilCurrent(ctx context.Context, patience time.Duration, ask func(marker uint64) (bool, error)) (err error) {
	began := time.Now()
	var marker uint64

	for pauses := retry.Backoff(settlePauseMin, staleAgainMax); ; {
		if ok, err := ask(marker); err != nil || ok {
			return err
		}

		switch waited := time.Since(began); {
		case marker == 0 && waited >= patience:
			if marker, err = s.shared(ctx, "doubt", s.mark); err != nil {
				return err
			}
		case waited >= DefaultTimeout || !retry.Sleep(ctx, pauses.NextBackOff()):
			return fmt.Errorf("%w: the leader of %s answers with less than this node knows of", events.ErrUnavailable, s.stream)
		}
	}
}
