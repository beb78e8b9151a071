package broker_test

import (
	"errors"
	"maps"
	"testing"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/fleet/leveltest"
)

func TestStreamTableMatchesSettings(t *testing.T) {
	want := map[events.Stream]bool{}
	for _, st := range streams.All() {
		row := streams.Of(st)
		want[st] = row.Compacted
		if row.Level < level.Base || row.Projected && row.Level != level.Base {
			t.Errorf("%+v: every stream declares a level, and projected ones must exist in every fleet", row)
		}
	}
	if got := broker.Compacted(); !maps.Equal(got, want) {
		t.Errorf("streams, and whether they are compacted: the broker has %v, the table %v", got, want)
	}
	if got := streams.At(level.Base); len(got) != 6 {
		t.Errorf("level 1 was released with 6 streams, and now has %v", got)
	}
}

// Both brokers mark exactly the streams of the fleet's level. The one in memory always has those of the floor.
func TestStreamsFollowTheLevel(t *testing.T) {
	twin, err := broker.NewMemory(broker.Config{Prefix: "acme", LeaseTTL: time.Minute})
	if err != nil {
		t.Fatal(err)
	}
	defer twin.Close()
	for _, store := range []broker.Store{twin, natstest.R1(t).Store(0)} {
		leveltest.Found(t, store, level.Base)
		for _, fleet := range []int{level.Base, level.Max, level.Max} {
			marked, err := broker.Marker{Store: store, Source: "op:00000000"}.Mark(t.Context())
			if err != nil || len(marked) != len(streams.At(fleet)) {
				t.Errorf("%T at level %d marked %v: %v", store, fleet, marked, err)
			}
			for _, st := range streams.All() {
				var want error
				if streams.Of(st).Level > fleet && store != broker.Store(twin) {
					want = events.ErrUnavailable
				}
				if _, err := store.Stream(st).Info(t.Context()); !errors.Is(err, want) {
					t.Errorf("%T at level %d, %s: got %v, want %v", store, fleet, st, err, want)
				}
			}
			leveltest.Raise(t, store)
		}
	}
}
