package turn

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/child"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/refusal"
	"github.com/seat-tenure/tenure/sagas"
)

// flight is a turn under way, as a person who pauses its seat sees it.
type flight struct {
	mail    []string // ids
	program string   // "" for none
	began   time.Time
	end     context.CancelCauseFunc

	// Set by over, and read once the turn has left the gate.
	took    time.Duration
	stopped bool  // by a person
	left    error // processes of it may still run
}

// paused is a person's pause, and the turn that it found.
type paused struct {
	position  uint64 // in FLEET
	stop      bool   // the turn is to end
	found     *flight
	processes *int // of that turn, when it was told to end; nil: not known
}

// begin lets a person end the turn. It returns the context to run the turn with.
func (g *gate) begin(ctx context.Context, t *Turn, r Runner) (context.Context, *flight) {
	ctx, end := context.WithCancelCause(ctx)
	f := &flight{began: t.Began, end: end}
	for _, e := range t.Events {
		f.mail = append(f.mail, e.ID)
	}
	if program, is := r.(fmt.Stringer); is {
		f.program = clip(program.String(), maxWhy)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.flight = f
	if g.paused.stop && g.holds.Has(sagas.HoldPause) { // the stop came when the turn was admitted and had not begun
		g.paused.found = f
		end(ErrStoppedByPerson)
	}
	return ctx, f
}

// over notes how the turn ended.
func (f *flight) over(err error) {
	f.end(nil)
	f.took, f.stopped = time.Since(f.began), errors.Is(err, ErrStoppedByPerson)
	if errors.Is(err, child.ErrAlive) {
		f.left = err
	}
}

// pause shuts the gate for a person and, with stop, ends the turn under way. The hold comes
// first, or the next turn would be stopped, too; and all is one change, or a look back would
// make way for the pause instead of being stopped.
func (g *gate) pause(position uint64, stop bool, processes *int) {
	g.update(func() {
		g.holds = g.holds.Take(sagas.HoldPause)
		if position <= g.paused.position {
			return // told again
		}
		g.paused = paused{position, stop, g.flight, processes}
		if stop && g.flight != nil {
			g.flight.end(ErrStoppedByPerson)
		}
	})
}

// FoundState says what became of a turn that a pause found.
type FoundState string

// States of a turn that a pause found.
const (
	FoundNone    FoundState = "none"    // no turn was under way
	FoundRunning FoundState = "running" // it goes on
	FoundStopped FoundState = "stopped" // it was ended, and its mail is settled
	FoundEnded   FoundState = "ended"   // it ended by itself
	FoundEnding  FoundState = "ending"  // it was told to end, and something of it is still there
)

// PauseFound is what a person's pause found on a seat. Nodes send it to each other, so fields
// may be added, but never changed.
type PauseFound struct {
	State     FoundState    `json:"state"`
	Mail      []string      `json:"mail,omitempty"`
	Program   string        `json:"program,omitempty"`
	Processes *int          `json:"processes,omitempty"` // nil: not known
	Ran       events.Millis `json:"ran_ms,omitempty"`
	Why       string        `json:"why,omitempty"` // it has not ended yet
}

// Pause holds the seat's mail for a person and, with stop, ends its turn under way. position
// is the pause's in FLEET.
func (x *Inboxes) Pause(handle string, position uint64, stop bool) {
	b := x.of(handle)
	if b == nil {
		return
	}
	var processes *int
	if stop && b.gate.flying() {
		processes = x.started.Count(handle)
	}
	b.gate.pause(position, stop, processes)
	if stop {
		x.Programs.stop(handle, ErrStoppedByPerson)
	}
}

func (g *gate) flying() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.flight != nil
}

// found says what the newest pause of the seat found, if that is at position or later.
// It waits until a turn that was told to end has ended, or ctx ends.
func (x *Inboxes) found(ctx context.Context, handle string, epoch, position uint64) (PauseFound, error) {
	b := x.of(handle)
	if b == nil || b.main.m.Tenure.Epoch != epoch {
		return PauseFound{}, refusal.New(refusal.NotHeld, "this node does not hold seat %q at epoch %d", handle, epoch)
	}
	b.gate.mu.Lock()
	p, now := b.gate.paused, b.gate.flight
	b.gate.mu.Unlock()
	f := p.found
	if f == nil || p.position < position {
		if !x.Programs.settle(ctx, handle) {
			return PauseFound{State: FoundEnding, Why: "its kept program was told to end and has not yet"}, nil
		}
		err := x.started.Ended(ctx, handle) // a turn before may have left something
		if errors.Is(err, child.ErrAlive) {
			return PauseFound{State: FoundEnding, Why: err.Error()}, nil
		}
		return PauseFound{State: FoundNone}, err
	}
	told := PauseFound{State: FoundRunning, Mail: f.mail, Program: f.program, Processes: p.processes, Ran: events.MillisOf(time.Since(f.began))}
	if !p.stop && f == now {
		told.Processes = x.started.Count(handle)
		return told, nil
	}
	if b.gate.still(ctx) != nil || !x.Programs.settle(ctx, handle) {
		told.State, told.Why = FoundEnding, "it was told to end and has not yet"
		return told, nil
	}
	told.Ran = events.MillisOf(f.took)
	switch {
	case f.left != nil:
		told.State, told.Why = FoundEnding, f.left.Error()
	case f.stopped:
		told.State = FoundStopped
	default:
		told.State = FoundEnded
	}
	return told, nil
}
