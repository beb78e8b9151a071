package broker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/nats-io/nats.go/jetstream"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
)

// FleetLevel asks the log's leader for the fleet's feature level. It may be higher than this build supports.
// A fleet without a company stores no level, and counts as at the floor.
func FleetLevel(ctx context.Context, store Store) (int, error) {
	newest, err := FactsOf(store, events.StreamFleet).Last(ctx, store.Subjects().Company())
	if errors.Is(err, events.ErrNotFound) {
		return level.Floor, nil
	}
	if err != nil {
		return 0, fmt.Errorf("read the feature level: %w", err)
	}
	version, err := strconv.Atoi(newest.Header.Get(events.HeaderVersion))
	if err != nil {
		return 0, fmt.Errorf("read the feature level at position %d: %w", newest.Seq, err)
	}
	return level.Reported(version), nil
}

// CreateStreams creates the streams that a fleet needs at that feature level, beyond those that Open creates.
// Existing streams are verified and never changed.
func CreateStreams(ctx context.Context, store Store, fleet int) error {
	for _, s := range settingsAt(store.Subjects().Prefix(), fleet) {
		if s.level() == level.Base {
			continue
		}
		if err := store.create(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

func (s settings) level() int { return streams.Of(s.stream).Level }

// settingsAt lists the settings of the streams that exist at a feature level, FLEET first.
func settingsAt(prefix string, fleet int) []settings {
	return slices.DeleteFunc(allSettings(prefix), func(s settings) bool { return s.level() > fleet })
}

func (j *JetStream) create(ctx context.Context, s settings) error {
	ctx, cancel := context.WithTimeout(ctx, openFor)
	defer cancel()
	js, err := jetstream.New(j.conn.nc)
	if err != nil {
		return fmt.Errorf("open stream %s: %w", s.described(), err)
	}
	var cfg Config
	err = j.retry(ctx, s.described(), func(ctx context.Context) (err error) {
		cfg.Replicas, err = j.Replicas(ctx)
		return err
	})
	if err != nil {
		return err
	}

	return j.openStream(ctx, js, s, cfg)
}

func (m *Memory) create(ctx context.Context, s settings) error {
	if err := m.Faults.pass(ctx); err != nil {
		return err
	}
	m.hub.mu.Lock()
	defer m.hub.mu.Unlock()
	delete(m.hub.absent, s.stream)
	return nil
}

// exists fails as the real broker does for a stream that was not created yet. The hub is locked.
func (h *memoryHub) exists(st events.Stream) error {
	if h.absent[st] {
		return fmt.Errorf("%w: stream %s not found", events.ErrUnavailable, st)
	}
	return nil
}
