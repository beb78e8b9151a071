package seat_test

import (
	"context"
	"reflect"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/projections"
)

// pagesCounted counts the pages of seats that are read.
type pagesCounted struct {
	projections.Reader
	pages *int
}

func (p pagesCounted) Seats(f projections.SeatFilter, after string, limit int) (projections.Page[projections.Seat], error) {
	*p.pages++
	return p.Reader.Seats(f, after, limit)
}

// sightingOf looks at a node's view, and at nobody's presence.
func sightingOf(view seat.View) *seat.Sighting {
	return &seat.Sighting{
		View: view, Behind: func() bool { return false },
		Presences: func(context.Context) ([]events.Message, error) { return nil, nil },
	}
}

func look(t *testing.T, s *seat.Sighting) seat.Sight {
	t.Helper()
	sight, err := s.Look(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return sight
}

// TestLookReadsWhatMoved proves that a pass over a view that has not moved reads no
// seats again, and that the next one after any event of the fleet sees it.
func TestLookReadsWhatMoved(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Roster(events.RosterSeat{Handle: "dev", Node: "a"}, events.RosterSeat{Handle: "qa", Node: "a"})
		a, watcher := f.Start(seattest.Config{ID: "a"}), f.Start(seattest.Config{ID: "z"})
		holds(f, []*seattest.Node{a}, 2)
		pages := 0
		sighting := sightingOf(func(fn func(projections.Reader) error) error {
			return watcher.View(func(r projections.Reader) error { return fn(pagesCounted{r, &pages}) })
		})
		f.Advance(time.Minute) // whatever is on its way has arrived
		if s := look(t, sighting); !s.Owners["dev"].Held || len(s.Seats) != 2 || pages == 0 {
			t.Fatalf("the first look: %+v, %d pages", s, pages)
		}
		pages = 0
		if s := look(t, sighting); !s.Owners["dev"].Held || pages != 0 {
			t.Errorf("nothing moved, and it read %d pages: %+v", pages, s)
		}
		a.Stop()
		f.Advance(time.Second)
		if s := look(t, sighting); s.Owners["dev"].Held {
			t.Errorf("dev was given back, and the look after it has %+v", s.Owners["dev"])
		}
		if pages != 0 {
			t.Errorf("two seats changed, and it read %d pages of them", pages)
		}
	})
}

// TestLookKeepsUp proves that a look which reads what changed is one that reads
// everything, whatever happens to the company and its leases meanwhile.
func TestLookKeepsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, ttl)
		f.Seats("dev", "ops", "qa")
		watcher := f.Start(seattest.Config{ID: "z", Behind: func() bool { return true }})
		kept := sightingOf(watcher.View)
		var a, b *seattest.Node
		dev := events.RosterSeat{Handle: "dev", AgentID: "dev", Node: "b"}
		for _, step := range []struct {
			what string
			do   func()
		}{
			{"nobody is there", func() {}},
			{"one node starts", func() { a = f.Start(seattest.Config{ID: "a"}) }},
			{"a seat is removed, one is added", func() { f.Seats("dev", "qa", "web") }},
			{"another node starts", func() { b = f.Start(seattest.Config{ID: "b"}) }},
			{"a seat is pinned, one comes back", func() {
				f.Roster(events.RosterSeat{Handle: "dev", AgentID: "dev", Node: "b"}, events.RosterSeat{Handle: "ops", AgentID: "ops"},
					events.RosterSeat{Handle: "qa", AgentID: "qa"})
			}},
			{"one seat is left", func() { f.Seats("dev") }},
			{"only its pin changes", func() { f.Roster(dev) }},
			{"only its labels change", func() { dev.Labels = map[string]string{"zone": "eu"}; f.Roster(dev) }},
			{"only its TTL changes", func() { dev.LeaseTTL = 6000; f.Roster(dev) }},
			{"all may run anywhere", func() { f.Seats("dev", "ops", "qa") }},
			{"one node is killed", func() { a.Kill() }},
			{"the other stops", func() { b.Stop() }},
		} {
			step.do()
			f.Advance(2 * ttl)
			got, want := look(t, kept), look(t, sightingOf(watcher.View))
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%s: kept %+v, read anew %+v", step.what, got, want)
			}
		}
	})
}
