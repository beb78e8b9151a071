package seat_test

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/fleet/handoff"
	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/sagas"
)

// leaderless are steps of handoffs that are not answered while down is set.
type leaderless struct {
	handoff.Steps
	down *atomic.Bool
}

func (l leaderless) Handoff(ctx context.Context, handle string, command func(sagas.Handoff, aggregates.Lease) sagas.HandoffCommand) (sagas.Handoff, error) {
	if l.down.Load() {
		return sagas.Handoff{}, events.ErrUnavailable
	}
	return l.Steps.Handoff(ctx, handle, command)
}

// TestUnansweredHandoffTakesNoSeat: a node joins while the log answers no request for a handoff. No seat is
// given back for that, and each that the new node gets is handed over as soon as the log answers (A2).
func TestUnansweredHandoffTakesNoSeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, down := seattest.New(t, ttl), &atomic.Bool{}
		all := handles(6)
		f.Seats(all...)
		a := f.Start(seattest.Config{ID: "a", Handoffs: func(s handoff.Steps) handoff.Steps { return leaderless{s, down} }})
		holds(f, []*seattest.Node{a}, 6)
		down.Store(true)
		b := f.Start(seattest.Config{ID: "b"})
		f.Until(func() bool { return a.Log.Count("seat_handoff_unanswered") > 0 })
		f.Advance(10 * time.Second)
		if n := len(a.Host.Held()); n != 6 {
			t.Errorf("%d of 6 seats are left while the log does not answer", n)
		}
		down.Store(false)
		holds(f, []*seattest.Node{a, b}, 3, 3)
		f.Advance(time.Second)
		if count, _ := handoffs(f); count["handoff-completed"] != 3 || claimsOf(f, all) != 9 {
			t.Errorf("%d claims, and handoffs: %v; want each of 3 seats handed over", claimsOf(f, all), count)
		}
	})
}

// openElsewhere are steps of handoffs that find an open one while open is set, which the node has not read.
type openElsewhere struct {
	handoff.Steps
	open *atomic.Bool
}

func (o openElsewhere) Handoff(ctx context.Context, handle string, command func(sagas.Handoff, aggregates.Lease) sagas.HandoffCommand) (sagas.Handoff, error) {
	if o.open.Load() {
		return sagas.Handoff{}, &sagas.OpenError{}
	}
	return o.Steps.Handoff(ctx, handle, command)
}

func TestDrainReleasesNoSeatWhoseHandoffItHasNotRead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f, open := seattest.New(t, ttl), &atomic.Bool{}
		f.Seats(handles(4)...)
		a := f.Start(seattest.Config{ID: "a", Handoffs: func(s handoff.Steps) handoff.Steps { return openElsewhere{s, open} }})
		b := f.Start(seattest.Config{ID: "b"})
		holds(f, []*seattest.Node{a, b}, 2, 2)
		f.Advance(time.Minute)
		open.Store(true)
		var stopping sync.WaitGroup
		stopping.Go(func() { a.Stop() })
		f.Advance(ttl / 2) // more than a heartbeat, after which the drain looks again
		if n := len(a.Host.Held()); n != 2 {
			t.Errorf("%d of 2 seats are left while their handoffs are open", n)
		}
		open.Store(false)
		stopping.Wait()
	})
}

// blind is a store that does not list what a drain looks for while down is set.
type blind struct {
	broker.Store
	down *atomic.Bool
}

func (b blind) Stream(s events.Stream) broker.Stream { return blindStream{b.Store.Stream(s), b.down} }

type blindStream struct {
	broker.Stream
	down *atomic.Bool
}

func (b blindStream) LastPerSubject(ctx context.Context, filter string) ([]events.Message, error) {
	if b.down.Load() {
		return nil, events.ErrUnavailable
	}
	return b.Stream.LastPerSubject(ctx, filter)
}

// TestDrainLooksAgain: a drain that begins while the log is between two leaders waits for the next one, and
// then hands the seats over. If the fleet cannot be seen for longer, the seats are given back.
func TestDrainLooksAgain(t *testing.T) {
	for name, c := range map[string]struct {
		down    time.Duration
		drained int
	}{"an election": {9 * time.Second, 3}, "longer": {time.Hour, 0}} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f, down := seattest.New(t, ttl), &atomic.Bool{}
				f.Seats(handles(6)...)
				a := f.Start(seattest.Config{ID: "a", Store: func(s broker.Store) broker.Store { return blind{s, down} }})
				b := f.Start(seattest.Config{ID: "b"})
				holds(f, []*seattest.Node{a, b}, 3, 3)
				f.Advance(time.Minute)
				before, _ := handoffs(f)
				down.Store(true)
				up := time.AfterFunc(c.down, func() { down.Store(false) })
				defer up.Stop()
				began := time.Now()
				if err := a.Host.Drain(t.Context(), "ops@acme.example", nil); err != nil {
					t.Fatal(err)
				}
				if took := time.Since(began); took > 20*time.Second {
					t.Errorf("the drain took %v", took)
				}
				f.Advance(time.Second)
				after, _ := handoffs(f)
				if n := after["handoff-completed"] - before["handoff-completed"]; n != c.drained {
					t.Errorf("%d seats were handed over, want %d", n, c.drained)
				}
			})
		})
	}
}
