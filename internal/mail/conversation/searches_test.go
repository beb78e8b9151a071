package conversation_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
)

// wholeSearches counts the requests for which NATS may visit every subject of a stream.
type wholeSearches struct {
	broker.Store
	count int
}

type searchedStream struct {
	broker.Stream
	count *int
}

func (w *wholeSearches) Stream(name events.Stream) broker.Stream {
	if name == events.StreamFleet { // its subjects do not grow with the turns
		return w.Store.Stream(name)
	}
	return searchedStream{w.Store.Stream(name), &w.count}
}

func (s searchedStream) Next(ctx context.Context, filter string, from uint64) (events.Message, error) {
	if info, _ := s.Info(ctx); from <= info.First && strings.Contains(filter, "*") {
		*s.count++
	}
	return s.Stream.Next(ctx, filter, from)
}

func (s searchedStream) Follow(ctx context.Context, from uint64, filters []string, fn func([]events.Message, bool) error) error {
	*s.count += len(filters)
	return s.Stream.Follow(ctx, from, filters, fn)
}

func TestKeepingUpSearchesNoWholeStream(t *testing.T) {
	for _, marked := range []bool{false, true} {
		d := newDesk(t)
		if marked {
			_, err := broker.Marker{Store: d.store, Source: owner}.MarkStream(t.Context(), events.StreamTurns)
			d.must(err)
		}

		searches := &wholeSearches{Store: d.store}
		d.store = searches
		d.restart()

		for _, turns := range []int{40, 1, 50} {
			for range turns {
				d.talk("shop", in(fmt.Sprint("c", turns)), fmt.Sprintf("order A-%d.", turns), "")
			}
			d.finds(fmt.Sprint("A-", turns), fmt.Sprint("c", turns))
		}

		if searches.count > 0 {
			t.Errorf("after a marker: %v; the index had a whole stream searched %d times", marked, searches.count)
		}
	}
}
