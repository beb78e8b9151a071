package turn

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/sagas"
)

// gate decides whether an inbox may start a turn. It is shut while it has a named hold,
// and lets callers wait for the end of the turns in flight. Each caller lifts only its own
// holds (docs/design/leases.md).
type gate struct {
	mu       sync.Mutex
	holds    sagas.Holds
	busy     int                 // how many have entered
	change   chan struct{}       // closed and replaced at every change
	flights  []*flight           // the turns under way, from their first step, the oldest first
	paused   paused              // the newest pause that was told here
	awaiting map[uint64]mailWait // by the position of the mail
	stalled  map[uint64]stall    // the same

	opened time.Time  // when the tenure came up
	late   *lateCalls // the node's

	suspect atomic.Pointer[attempt]          // the one attempt on mail that may end the node
	wait    atomic.Pointer[runner.WaitError] // the newest; it may be over
}

func newGate() *gate { return &gate{change: make(chan struct{}), opened: time.Now()} }

func (g *gate) update(fn func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	fn()
	close(g.change)
	g.change = make(chan struct{})
}

// set replaces the holds by what fn makes of them.
func (g *gate) set(fn func(sagas.Holds) sagas.Holds) {
	g.update(func() { g.holds = fn(g.holds) })
}

// take shuts the gate for that reason.
func (g *gate) take(name string) {
	g.set(func(h sagas.Holds) sagas.Holds { return h.Take(name) })
}

// lift ends that reason.
func (g *gate) lift(name string) {
	g.set(func(h sagas.Holds) sagas.Holds { return h.Lift(name) })
}

// enter begins a turn, unless something holds the gate.
func (g *gate) enter() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.holds.Free() {
		return false
	}
	g.busy++
	return true
}

// leave ends it.
func (g *gate) leave() { g.update(func() { g.busy-- }) }

// watch returns the holds, and a channel that is closed at the next change.
func (g *gate) watch() (sagas.Holds, <-chan struct{}) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.holds, g.change
}

// admits reports whether a turn may start now.
func (g *gate) admits() bool {
	holds, _ := g.watch()
	wait := g.wait.Load()
	return holds.Free() && (wait == nil || !time.Now().Before(wait.Until))
}

func (g *gate) isPaused() bool {
	holds, _ := g.watch()
	return holds.Has(sagas.HoldPause)
}

// still waits until no turn is in flight. With a hold taken before, none begins
// after it either.
func (g *gate) still(ctx context.Context) error {
	for {
		g.mu.Lock()
		busy, change := g.busy, g.change
		g.mu.Unlock()
		if busy == 0 {
			return nil
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-change:
		}
	}
}
