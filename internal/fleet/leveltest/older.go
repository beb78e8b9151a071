package leveltest

import (
	"context"
	"maps"
	"regexp"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
)

// Older returns a connection over which a node of this build passes for one of the base level: its claims
// and reports lose their level, and it cannot read FLEET's events of higher levels. The fleet must have a
// company already. The tests in test/upgrade check the same against the real release.
func Older(store broker.Store) broker.Store { return olderStore{store} }

type olderStore struct{ broker.Store }

func (s olderStore) Stream(st events.Stream) broker.Stream {
	if st != events.StreamFleet {
		return s.Store.Stream(st)
	}
	return olderStream{s.Store.Stream(st)}
}

type olderStream struct{ broker.Stream }

var levelField = regexp.MustCompile(`,"level":\d+`)

func (s olderStream) Append(ctx context.Context, w events.Write) (uint64, error) {
	w.Data = levelField.ReplaceAll(w.Data, nil)
	return s.Stream.Append(ctx, w)
}

func (s olderStream) AppendBatch(ctx context.Context, ws []events.Write) (uint64, error) {
	ws = slices.Clone(ws)
	for i := range ws {
		ws[i].Data = levelField.ReplaceAll(ws[i].Data, nil)
	}
	return s.Stream.AppendBatch(ctx, ws)
}

func (s olderStream) Last(ctx context.Context, filter string) (events.Message, error) {
	m, err := s.Stream.Last(ctx, filter)
	return obscure(m), err
}

func (s olderStream) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	m, err := s.Stream.Next(ctx, filter, from)
	return obscure(m), err
}

func (s olderStream) Get(ctx context.Context, seq uint64) (events.Message, error) {
	m, err := s.Stream.Get(ctx, seq)
	return obscure(m), err
}

func (s olderStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	return s.Stream.Follow(ctx, from, filters, func(batch []events.Message, caughtUp bool) error {
		batch = slices.Clone(batch)
		for i, m := range batch {
			batch[i] = obscure(m)
		}
		return fn(batch, caughtUp)
	})
}

// obscure gives an event above the base level a version that this build does not know either.
func obscure(m events.Message) events.Message {
	if m.Foreign() || m.Header.Get(events.HeaderVersion) == "1" && level.Of(level.Event, m.Header.Get(events.HeaderType)) == level.Base {
		return m
	}
	m.Header = maps.Clone(m.Header)
	m.Header.Set(events.HeaderVersion, "99")
	return m
}
