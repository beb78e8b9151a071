package turn

import (
	"context"
	"fmt"
	"sync"
)

// This file ends the model turns that would hold up a planned move of a seat with lease_ttl (ADR 0111).

// errMoved ends a turn that is to go on at its step on the seat's next holder.
var errMoved = fmt.Errorf("%w: the seat moves, and the turn goes on there", ErrFenced)

// moving is a flight's part in a move. Once wanted is set no outside call begins, and the turn ends as soon as none is
// under way.
type moving struct {
	possible bool // the turn can go on elsewhere; it is set before others see the flight

	mu     sync.Mutex // guards what follows
	wanted bool
	calls  int // under way
}

// makeWay ends the turn for a move if it can go on elsewhere, and no outside call is under way.
func (f *flight) makeWay() {
	f.move.mu.Lock()
	defer f.move.mu.Unlock()
	f.move.wanted = f.move.possible
	if f.move.wanted && f.move.calls == 0 {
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
	patience := leaseTTL(b.main.m.Tenure, agent)
	if err != nil || patience == 0 || !resumes(agent.Runner) { // err: the seat has left the company, and has no next holder
		return b.gate.still(ctx)
	}
	for ; ; patience = readAgain { // a turn that has passed the gate may not be among the flights yet
		waiting, cancel := context.WithTimeout(ctx, patience)
		err := b.gate.still(waiting)
		cancel()
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		b.gate.mu.Lock()
		for _, f := range b.gate.flights {
			f.makeWay()
		}
		b.gate.mu.Unlock()
	}
}
