package leveltest

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/internal/broker"
)

// OlderLevel is the level of the newest release that may not run beside this build.
const OlderLevel = level.Floor - 1

// Older returns a connection over which a node of this build passes for one of OlderLevel. Its claims and reports are stored with
// that level, and it reads that level as its own. It cannot read a revision of a higher level. The fleet must have a company
// already. The tests in test/upgrade check the same against the real releases.
func Older(store broker.Store) broker.Store { return olderStore{store, olderLevel} }

// Unleveled is Older for a build that stores no level at all. It is only for writing claims.
func Unleveled(store broker.Store) broker.Store { return olderStore{store, nil} }

type olderStore struct {
	broker.Store
	stored []byte // in place of ownLevel
}

func (s olderStore) Stream(st events.Stream) broker.Stream {
	if st != events.StreamFleet {
		return s.Store.Stream(st)
	}
	return olderStream{s.Store.Stream(st), s.stored}
}

var (
	ownLevel   = fmt.Appendf(nil, `,"level":%d`, level.Max)
	olderLevel = fmt.Appendf(nil, `,"level":%d`, OlderLevel)
)

type olderStream struct {
	broker.Stream
	stored []byte
}

func (s olderStream) Append(ctx context.Context, w events.Write) (uint64, error) {
	w.Data = bytes.ReplaceAll(w.Data, ownLevel, s.stored)
	return s.Stream.Append(ctx, w)
}

func (s olderStream) AppendBatch(ctx context.Context, ws []events.Write) (uint64, error) {
	ws = slices.Clone(ws)
	for i := range ws {
		ws[i].Data = bytes.ReplaceAll(ws[i].Data, ownLevel, s.stored)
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

func (s olderStream) LastPerSubject(ctx context.Context, filter string) ([]events.Message, error) {
	all, err := s.Stream.LastPerSubject(ctx, filter)
	return obscureAll(all), err
}

func (s olderStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	return s.Stream.Follow(ctx, from, filters, func(batch []events.Message, caughtUp bool) error {
		return fn(obscureAll(batch), caughtUp)
	})
}

func obscureAll(all []events.Message) []events.Message {
	all = slices.Clone(all)
	for i, m := range all {
		all[i] = obscure(m)
	}
	return all
}

// obscure turns OlderLevel into this build's level, and gives a later revision a version that this build does not know either.
func obscure(m events.Message) events.Message {
	m.Data = bytes.ReplaceAll(m.Data, olderLevel, ownLevel)
	if m.Foreign() || m.Header.Get(events.HeaderType) != events.Name(events.CompanyApplied{}) {
		return m
	}

	version := "99"
	if m.Header.Get(events.HeaderVersion) == strconv.Itoa(OlderLevel) {
		version = strconv.Itoa(level.Max)
	}
	m.Header = maps.Clone(m.Header)
	m.Header.Set(events.HeaderVersion, version)

	return m
}
