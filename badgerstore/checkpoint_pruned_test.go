package badgerstore_test

import (
	"errors"
	"testing"

	"github.com/seat-tenure/tenure/badgerstore"
	"github.com/seat-tenure/tenure/events"
)

func TestCheckpointOnAPrunedEvent(t *testing.T) {
	for _, c := range []struct{ prunable, otherEvent, swapped bool }{{true, false, false}, {true, true, true}, {false, false, true}} {
		cp := badgerstore.Checkpoint{Stream: events.StreamFleet, Seq: 5, EventID: "e", Prunable: c.prunable}
		err := cp.Verify(badgerstore.Bounds{First: 1, Last: 9}, func(uint64) (events.Recorded, bool, error) { return events.Recorded{}, c.otherEvent, nil })
		if errors.Is(err, badgerstore.ErrSwapped) != c.swapped {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
