package seattest

import (
	"context"
	"time"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/projections"
)

// model is a node's read model of FLEET, in memory.
type model struct{ rows *badgerstore.Store }

func newModel(f *Fleet) model {
	f.tb.Helper()
	rows, err := badgerstore.OpenMemory(badgerstore.Options{Fleet: Prefix, Streams: []events.Stream{events.StreamFleet}})
	if err != nil {
		f.tb.Fatalf("open the read model: %v", err)
	}
	return model{rows}
}

// view implements seat.View.
func (m model) view(fn func(projections.Reader) error) error {
	return m.rows.View(func(v projections.View) error { return fn(v) })
}

// reached implements what seat.Sighting waits for.
func (m model) reached(ctx context.Context, position uint64) error {
	return m.rows.AwaitPosition(ctx, events.StreamFleet, position)
}

// source feeds the model, and the host with each event that the model has. The host is woken
// after a new company revision.
type source struct {
	store broker.Store
	host  *seat.Host
	lag   time.Duration
}

// Check implements badgerstore.Source: no stream is swapped here.
func (s source) Check(ctx context.Context, _ badgerstore.Checkpoint) (string, error) {
	info, err := s.store.Stream(events.StreamFleet).Info(ctx)
	return info.CreatedAt.String(), err
}

// Follow implements badgerstore.Source.
func (s source) Follow(ctx context.Context, from uint64, fn func(badgerstore.Batch) error) error {
	return broker.NewSource(s.store).Follow(ctx, events.StreamFleet, from, func(batch []events.Recorded, caughtUp bool) error {
		if s.lag > 0 && !retry.Sleep(ctx, s.lag) {
			return ctx.Err()
		}
		if err := fn(badgerstore.Batch{Events: batch, CaughtUp: caughtUp}); err != nil {
			return err
		}
		for _, r := range batch {
			s.host.Edge(r)
			if _, is := r.Event.(events.CompanyApplied); is {
				defer s.host.Wake()
			}
		}
		if caughtUp {
			s.host.Live()
		}
		return nil
	})
}
