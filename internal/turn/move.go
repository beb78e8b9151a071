package turn

import (
	"context"
	"fmt"
	"sync"

	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// This file ends the model turns that would hold up a planned move of a seat with lease_ttl (docs/design/turns.md).

// errMoved ends a turn that is to go on at its step on the seat's next holder.
var errMoved = fmt.Errorf("%w: the seat moves, and the turn goes on there", runner.ErrFenced)

// moving is a flight's part in a move. Once wanted is set no outside call begins, and the turn ends when its last one
// returns.
type moving struct {
	possible bool // the turn can go on elsewhere; it is set before others see the flight

	mu     sync.Mutex // guards what follows
	wanted bool
	calls  int // under way
}

// wantMove keeps a turn that can go on elsewhere from beginning outside calls. It reports whether the turn can be ended now.
func (f *flight) wantMove() bool {
	f.move.mu.Lock()
	defer f.move.mu.Unlock()
	f.move.wanted = f.move.possible
	return f.move.wanted && f.move.calls == 0
}

// makeWay ends the turns for a move, all or none: while one holds the move up, the others may get their model's answer.
func (g *gate) makeWay() {
	g.mu.Lock()
	defer g.mu.Unlock()
	all := true
	for _, f := range g.flights {
		all = f.wantMove() && all
	}
	if !all {
		return
	}
	for _, f := range g.flights {
		f.end(errMoved)
	}
}

// beginCall keeps a move from ending the turn until endCall. It returns errMoved if it is too late for that.
func (f *flight) beginCall() error {
	f.move.mu.Lock()
	defer f.move.mu.Unlock()
	if f.move.wanted {
		return errMoved
	}
	f.move.calls++
	return nil
}

// endCall undoes beginCall. over says that the turn ends by itself now, so that the move waits for that.
func (f *flight) endCall(over bool) {
	f.move.mu.Lock()
	defer f.move.mu.Unlock()
	if over {
		return
	}
	f.move.calls--
	if f.move.wanted && f.move.calls == 0 {
		f.end(errMoved)
	}
}

// stillForMove is gate.still. But if the seat's turns can go on elsewhere, it ends them after the seat's lease_ttl.
func (b *inbox) stillForMove(ctx context.Context) error {
	agent, err := b.main.worker.Agents.Agent(b.main.seat())
	if err != nil || agent.LeaseTTL == 0 || !agent.Runner.Traits().Resumes { // err: the seat has left the company, and has no next holder
		return b.gate.still(ctx)
	}
	for patience := agent.LeaseTTL; ; patience = readAgain { // calls end, and a turn that has passed the gate may not be among the flights yet
		waiting, cancel := context.WithTimeout(ctx, patience)
		err := b.gate.still(waiting)
		cancel()
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		b.gate.makeWay()
	}
}
