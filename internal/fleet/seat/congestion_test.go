package seat_test

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/seat"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

func TestOnlyALargeStartYieldsToASlowLog(t *testing.T) {
	yields := seat.Backpressure()
	for _, c := range []struct {
		second  int64
		latency time.Duration
		free    int
		want    bool
	}{
		{0, time.Millisecond, 5000, false},
		{5, time.Second, 100, false},
		{10, time.Second, 5000, true},
		{65, time.Second, 5000, true},
		{70, time.Second, 5000, false}, // after a minute
		{75, time.Second, 5000, true},
		{80, time.Millisecond, 5000, false},
	} {
		if got := yields(c.latency, c.free, time.Unix(c.second, 0)); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}

type slowPresences struct {
	broker.Store
	delay time.Duration
}

func (s slowPresences) Stream(st events.Stream) broker.Stream {
	return slowListing{s.Store.Stream(st), s.delay}
}

type slowListing struct {
	broker.Stream
	delay time.Duration
}

func (s slowListing) LastPerSubject(ctx context.Context, filter string) ([]events.Message, error) {
	retry.Sleep(ctx, s.delay)
	return s.Stream.LastPerSubject(ctx, filter)
}

func TestOnlyALargeCompanyRestsOnASlowLog(t *testing.T) {
	for name, c := range map[string]struct {
		seats           int
		delay           time.Duration
		adaptive, rests bool
	}{
		"large and slow": {600, time.Second, true, true},
		"quick":          {600, 0, true, false},
		"small":          {10, time.Second, true, false},
		"fixed limits":   {600, time.Second, false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			seats := []events.RosterSeat{{Handle: "dev", AgentID: "dev"}}
			for i := range c.seats {
				handle := fmt.Sprint("s", i)
				seats = append(seats, events.RosterSeat{Handle: handle, AgentID: handle, Node: "absent"})
			}
			f := seattest.New(t, 45*time.Second)
			f.Roster(seats...)
			a := f.Start(seattest.Config{
				ID: "a", Limits: seat.Limits{Claim: 4, Release: 2, Adaptive: c.adaptive},
				Store: func(s broker.Store) broker.Store { return slowPresences{s, c.delay} },
			})
			holds(f, []*seattest.Node{a}, 1)

			before := passes(a)
			f.Advance(time.Minute)

			if got := passes(a) - before; got < 3 || (got <= 5) != c.rests {
				t.Errorf("%s: %d passes in a minute", name, got)
			}

			before = passes(a)
			f.Until(func() bool { return passes(a) > before })
			f.Seats("dev") // the early pass for this ends a rest
			f.Advance(8 * time.Second)
			if got := passes(a) - before; got < 3 {
				t.Errorf("%s: %d passes around a revision, want an early one between two others", name, got)
			}
		})
	}
}

func TestTheLastSeatsAreClaimedWithoutRest(t *testing.T) {
	for free, want := range map[int]bool{5000: true, 100: false} {
		if got := seat.Rests(time.Second, 10_000, placement.Plan{Held: 90, Capacity: 100, Free: free}); got != want {
			t.Errorf("with %d free seats: got %v", free, got)
		}
	}
}
