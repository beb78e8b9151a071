package eraser_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/history/erase/eraser"
)

// searching is a live node that counts its searches for late writes.
type searching struct {
	*alone
	searches int
}

func (s *searching) Nodes(context.Context) ([]events.Incarnation, error) {
	return []events.Incarnation{s.self}, nil
}

func (s *searching) EraseOrphans(context.Context, string) error {
	s.searches++
	return nil
}

func TestErasureSearchesAgainAfterAMinuteAndAnHour(t *testing.T) {
	type moment struct {
		after    time.Duration
		restart  bool
		searches int // so far
	}
	for i, c := range []struct {
		events  int
		moments []moment
	}{
		{2, []moment{{59 * time.Second, true, 0}, {time.Minute, false, 1}, {59 * time.Minute, true, 1}, {time.Hour, false, 2}, {2 * time.Hour, true, 2}}},
		{1, []moment{{72 * time.Hour, true, 1}, {73 * time.Hour, false, 1}}},
		{0, []moment{{8 * 24 * time.Hour, true, 0}}},
	} {
		t.Run(fmt.Sprint(i), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, alone, e := erasing(t)
				node := &searching{alone: alone}
				e.Fleet = node
				e.Files = node
				store(t, f, events.ErasureFound{ID: "era-1", Seats: []string{"dev"}})
				store(t, f, events.ErasureCompleted{ID: "era-1"})
				completed := time.Now()
				if _, err := e.LoadKey(t.Context()); err != nil {
					t.Fatal(err)
				}

				for _, m := range c.moments {
					f.Advance(time.Until(completed.Add(m.after)))
					if m.restart {
						e = eraser.New(e.Deps)
						e.Start(t.Context())
					}
					eraser.SearchAgain(e, t.Context())
					if node.searches != m.searches {
						t.Errorf("%d searches after %s, want %d", node.searches, m.after, m.searches)
					}
				}
				if n := len(f.History(events.StreamFleet, f.Subjects.Erasure("era-1"))) - 3; n != c.events {
					t.Errorf("%d events follow the completion, want %d", n, c.events)
				}
			})
		})
	}
}

// The node that removed a late row died before it told the seat's holder, so no search finds the row again.
func TestAnotherNodeFinishesTheRemovalOfALateWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, node, e := erasing(t)
		e.Fleet = &searching{alone: node}
		store(t, f, events.ErasureCompleted{ID: "era-1"})
		store(t, f, events.ErasureFound{ID: "era-1", Seats: []string{"dev"}})
		if err := e.Load(t.Context()); err != nil {
			t.Fatal(err)
		}

		f.Advance(time.Minute)
		eraser.SearchAgain(e, t.Context())
		if node.calls != 1 {
			t.Errorf("the holder was told %d times", node.calls)
		}
	})
}
