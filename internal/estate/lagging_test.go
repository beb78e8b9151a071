package estate_test

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/estate"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/projections"
)

// laggingStore delivers nothing more to followers once it is frozen. Reads and writes go on.
type laggingStore struct {
	broker.Store
	frozen *atomic.Bool
}

type laggingStream struct {
	broker.Stream
	frozen *atomic.Bool
}

func (s laggingStore) Stream(st events.Stream) broker.Stream {
	return laggingStream{s.Store.Stream(st), s.frozen}
}

func (s laggingStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	return s.Stream.Follow(ctx, from, filters, func(batch []events.Message, caughtUp bool) error {
		if s.frozen.Load() {
			<-ctx.Done()
			return ctx.Err()
		}
		return fn(batch, caughtUp)
	})
}

// startLagging starts two nodes. The second has a sound copy that reads no further.
func startLagging(t *testing.T) (current, lagging *estate.Service) {
	brokers, frozen := natstest.R1(t), &atomic.Bool{}
	current, _ = start(t, brokers.Store(0), "current", t.TempDir(), quiet)
	lagging, _ = start(t, laggingStore{brokers.Store(0), frozen}, "lagging", t.TempDir(), quiet)
	frozen.Store(true)
	return current, lagging
}

func TestLaggingCollectorDeletesNothing(t *testing.T) {
	t.Parallel()
	current, lagging := startLagging(t)
	_, err := current.PutFile(t.Context(), records.Request{ID: "new", Op: records.OpID("1")}, []byte("kept"))
	check(t, err)
	lagging.EndObjectGrace()
	for range 2 { // an object is deleted in the second pass that finds no file for it
		if err := lagging.Collect(t.Context()); !errors.Is(err, estate.ErrNotLevel) {
			t.Errorf("got %v, want ErrNotLevel", err)
		}
	}
	if _, data, err := current.GetFile(t.Context(), "new", 0); string(data) != "kept" {
		t.Errorf("the file that the collector's copy lacks has %q: %v", data, err)
	}
}

func TestWriteOnACopyThatHasNotReadItsEviction(t *testing.T) {
	t.Parallel()
	current, lagging := startLagging(t)
	_, err := current.SetEvicted(t.Context(), records.Act{Actor: "ada", Reason: "test"}, "lagging", true)
	check(t, err)
	page := records.Request{Method: records.Put, Kind: events.EstatePage, ID: "p", Text: new(records.LongText("text")), Op: records.OpID("1")}
	if _, err := lagging.Do(t.Context(), page); !errcode.Is(err, errcode.EstateNotServed) || !strings.Contains(err.Error(), "lagging: evicted") {
		t.Errorf("got %v, want ESTATE_NOT_SERVED because of the eviction", err)
	}
	if lagging.State() == projections.CopyOutOfService {
		t.Error("the copy knew of its eviction")
	}
	if _, err := current.Store.Stream(events.StreamEstate).Last(t.Context(), current.Store.Subjects().EstateRecord(page.Kind, page.ID)); !errors.Is(err, events.ErrNotFound) {
		t.Errorf("looking for the page in the log: got %v, want ErrNotFound", err)
	}
}
