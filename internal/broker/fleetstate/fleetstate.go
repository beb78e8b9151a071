// Package fleetstate keeps small values that all nodes share, each as one message of BLOBS.
// The values never expire and are not erased, so they must not hold customers' data.
package fleetstate

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// Cell holds one value, as JSON.
type Cell[T any] struct {
	Broker broker.Store
	Name   string // a subject token
	// Gate, unless nil, delays a write while a backup marks its instant.
	Gate func(ctx context.Context, write func() error) error
}

// Subject returns the subject of the cell with that name.
func Subject(s events.Subjects, name string) string { return s.Prefix() + ".blobs._state." + name }

func (c Cell[T]) subject() string { return Subject(c.Broker.Subjects(), c.Name) }

// Load reads the value from the stream's leader. Before the first Swap it is zero, and so is its version.
func (c Cell[T]) Load(ctx context.Context) (value T, version uint64, _ error) {
	m, err := c.Broker.Stream(events.StreamBlobs).Last(ctx, c.subject())
	if err == nil {
		err = json.Unmarshal(m.Data, &value)
	}
	if err != nil && !errors.Is(err, events.ErrNotFound) {
		return value, 0, fmt.Errorf("read %s: %w", c.subject(), err)
	}
	return value, m.Seq, nil
}

// Swap replaces the value if it still has that version, and else fails with events.ErrConflict.
func (c Cell[T]) Swap(ctx context.Context, value T, version uint64) error {
	data, err := json.Marshal(value)
	if err != nil {
		return err
	}
	w := events.Write{Subject: c.subject(), Header: events.Header{}, Data: data, Check: &events.Check{Subject: c.subject(), Last: version}}
	w.Header.Set(events.HeaderCommand, rand.Text())
	write := func() error {
		_, err := broker.NewLog(c.Broker).Append(ctx, events.StreamBlobs, w)
		return err
	}
	if c.Gate == nil {
		return write()
	}
	return c.Gate(ctx, write)
}
