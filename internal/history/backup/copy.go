package backup

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/broker/spool"
)

// streamCopy follows one stream into a spool.
type streamCopy struct {
	name   events.Stream
	stream broker.Stream
	spool  *spool.File
	moved  chan struct{} // one slot

	cut, proof events.StreamIdentity // the markers of the newest round
	survivors  seqSet                // the messages below checked that a second read found
	checked    uint64

	mu       sync.Mutex
	position uint64
	idle     seqSet // markers and renewals since watch
}

// seqSet is a sparse bitmap of sequences.
type seqSet map[uint64]uint64

func (s seqSet) add(seq uint64)      { s[seq/64] |= 1 << (seq % 64) }
func (s seqSet) has(seq uint64) bool { return s[seq/64]&(1<<(seq%64)) != 0 }

func (s *streamCopy) follow(ctx context.Context) error {
	err := s.stream.Follow(ctx, 1, nil, func(batch []events.Message, _ bool) error {
		for _, m := range batch {
			if err := s.spool.Add(m); err != nil {
				return err
			}
			s.advance(m)
		}
		return nil
	})
	return fmt.Errorf("copy %s: %w", s.name, err)
}

func isRenewal(m events.Message) bool {
	return m.Stream == events.StreamFleet && strings.HasSuffix(m.Header.Get(events.HeaderType), "-renewed")
}

func (s *streamCopy) advance(m events.Message) {
	kind := m.Header.Get(events.HeaderType)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.idle != nil && (kind == events.NameStreamMarked || isRenewal(m)) {
		s.idle.add(m.Seq)
	}
	s.position = m.Seq
	select {
	case s.moved <- struct{}{}:
	default:
	}
}

// await waits until the copy has reached seq.
func (s *streamCopy) await(ctx context.Context, seq uint64) error {
	for {
		s.mu.Lock()
		reached := s.position >= seq
		s.mu.Unlock()
		if reached {
			return nil
		}
		select {
		case <-s.moved:
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(patience):
			return fmt.Errorf("%w: %s gave nothing for %v", events.ErrUnavailable, s.name, patience)
		}
	}
}

// watch begins a round.
func (s *streamCopy) watch() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.idle = seqSet{}
}

// quiet reports whether every position from the cut to the proof was seen to hold a marker or a renewal.
// A gap may have been a write that was overwritten.
func (s *streamCopy) quiet() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for seq := s.cut.MarkerSeq; seq < s.proof.MarkerSeq; seq++ {
		if !s.idle.has(seq) {
			return false
		}
	}
	return true
}

// findSurvivors reads a stream of versioned records a second time. If a job or a task was purged during the long
// first read, the spool may have its early versions without its last one, and a restore would revive it.
func findSurvivors(ctx context.Context, s *streamCopy) error {
	if s.name != events.StreamMemories && s.name != events.StreamEstate {
		return nil
	}
	s.survivors, s.checked = seqSet{}, s.cut.MarkerSeq
	for m, err := range follow.Read(ctx, s.stream, follow.Span{From: 1, To: s.checked, More: follow.Always, Patience: patience, Name: s.name}) {
		if err != nil {
			return err
		}
		s.survivors.add(m.Seq)
	}
	return nil
}

// replay calls fn with the messages up to the cut. The copy no longer follows.
func (s *streamCopy) replay(ctx context.Context, fn func(events.Message) error) error {
	return s.spool.Replay(func(m events.Message) error {
		if ctx.Err() != nil || m.Seq > s.cut.MarkerSeq || m.Seq < s.checked && !s.survivors.has(m.Seq) {
			return context.Cause(ctx)
		}
		return fn(m)
	})
}
