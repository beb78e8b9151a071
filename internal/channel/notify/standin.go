package notify

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// StandInInterval is the time between two ticks of a StandIn.
	StandInInterval = 2 * time.Second

	standInLasts = 3 * StandInInterval // after a tick
	lookEvery    = 4 * time.Second     // at the seat
)

// A StandIn is the duty that sends the notices while no node serves the seat notices_from, because the jobs of other seats
// have deadlines. The seat's holder may send at the same time for a moment. The records and the outbox allow that, so the
// duty's lease only saves work.
type StandIn struct {
	// Unserved reports whether no node serves the seat notices_from. It is false if the company names none.
	Unserved func(context.Context) (bool, error)
	// CanSend returns an error if this node lacks a secret of that seat.
	CanSend func(context.Context) error

	ready  atomic.Bool
	ticked atomic.Pointer[time.Time]
}

// Run keeps Ready up to date until ctx ends. It runs on every node that may get the duty.
func (s *StandIn) Run(ctx context.Context) error {
	for before := false; retry.Sleep(ctx, lookEvery); {
		brief, cancel := context.WithTimeout(ctx, passTimeout)
		if unserved, err := s.Unserved(brief); err == nil { // else the last answer stays
			s.ready.Store(before && unserved && s.CanSend(brief) == nil) // a seat that only moves is served again sooner
			before = unserved
		}
		cancel()
	}
	return nil
}

// Ready reports whether the seat needs a stand-in, and this node can be it.
func (s *StandIn) Ready() bool { return s.ready.Load() }

// Tick makes this node the stand-in until shortly after the next tick is due.
func (s *StandIn) Tick(context.Context) error {
	s.ticked.Store(new(time.Now()))
	return nil
}

// Active reports whether this node is the stand-in.
func (s *StandIn) Active() bool {
	ticked := s.ticked.Load()
	return s.Ready() && ticked != nil && time.Since(*ticked) < standInLasts
}
