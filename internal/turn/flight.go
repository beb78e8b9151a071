package turn

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/sagas"
)

// flight is a turn under way, as a person who pauses its seat sees it.
type flight struct {
	mail         []string // ids
	chains       []string
	conversation string
	reflects     bool
	program      string // "" for none
	began        time.Time
	end          context.CancelCauseFunc
	halted       atomic.Bool // a person has stopped this turn alone
	taken        atomic.Bool // a person has taken its conversation
	opening      atomic.Bool // it resumes a job, and may be making the approved call
	move         moving
	done         chan struct{} // closed when the turn is over, and its mail is settled or left

	// A cancellation calls only endAgent. The call under way runs on life, so it can finish.
	life      context.Context // cancelled by end
	endAgent  context.CancelCauseFunc
	cancelled atomic.Pointer[string] // why; nil until its cancellation is known

	// Set by over, and read after done.
	took    time.Duration
	stopped bool  // by a person
	left    error // processes of it may still run
}

// paused is a person's pause, and the turns that it found.
type paused struct {
	position  uint64 // in FLEET
	stop      bool   // the turns are to end
	found     []*flight
	processes *int // of those turns, when they were told to end; nil: not known
}

// begin lets a person end the turn. It returns the context to run the turn with. The caller must call land.
func (g *gate) begin(ctx context.Context, a *attempt) (context.Context, *flight) {
	t := a.turn
	ctx, end := context.WithCancelCause(ctx)
	f := &flight{mail: t.mail(), chains: t.chains(), conversation: t.Conversation(), began: t.Began, end: end, done: make(chan struct{})}
	f.life = ctx
	ctx, f.endAgent = context.WithCancelCause(ctx)
	f.program = runner.Clip(a.agent.Runner.Traits().Name, runner.MaxWhy)
	f.move.possible = a.continues()
	f.opening.Store(a.due != nil)
	t.flight, f.reflects = f, t.Events[0].Type == events.ReflectionDue
	g.mu.Lock()
	defer g.mu.Unlock()
	g.flights = append(g.flights, f)
	if g.paused.stop && g.holds.Has(sagas.HoldPause) { // the stop came when the turn was admitted and had not begun
		g.paused.found = append(g.paused.found, f)
		end(runner.ErrStoppedByPerson)
	}
	return ctx, f
}

// over notes how the turn ended.
func (f *flight) over(err error) {
	f.end(nil)
	f.took = time.Since(f.began)
	f.stopped = errors.Is(err, runner.ErrStoppedByPerson)
	if errors.Is(err, subprocess.ErrAlive) {
		f.left = err
	}
}

// land ends what begin began.
func (g *gate) land(f *flight) {
	g.mu.Lock()
	defer g.mu.Unlock()
	i := slices.Index(g.flights, f)
	g.flights = slices.Delete(g.flights, i, i+1)
	close(f.done)
}

func (f *flight) flying() bool {
	select {
	case <-f.done:
		return false
	default:
		return true
	}
}

// pause shuts the gate for a person and, with stop, ends the turns under way. The hold comes
// first, or the next turn would be stopped, too; and all is one change, or a reflection would
// make way for the pause instead of being stopped.
func (g *gate) pause(position uint64, stop bool, processes *int) {
	g.update(func() {
		g.holds = g.holds.Take(sagas.HoldPause)
		if position <= g.paused.position {
			return // told again
		}
		g.paused = paused{position, stop, slices.Clone(g.flights), processes}
		if !stop {
			return
		}
		for _, f := range g.flights {
			f.end(runner.ErrStoppedByPerson)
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

// maxFoundMail bounds the mail that a PauseFound lists.
const maxFoundMail = 100

// PauseFound is what a person's pause found on a seat. Nodes send it to each other, so fields
// may be added, but never changed.
type PauseFound struct {
	State     FoundState    `json:"state"`           // of several turns, that of the one that is least over
	Turns     int           `json:"turns,omitempty"` // how many it found
	Mail      []string      `json:"mail,omitempty"`
	Program   string        `json:"program,omitempty"`
	Processes *int          `json:"processes,omitempty"` // nil: not known
	Ran       events.Millis `json:"ran_ms,omitempty"`    // the longest
	Why       string        `json:"why,omitempty"`       // it has not ended yet
}

// Pause holds the seat's mail for a person and, with stop, ends its turns under way. position
// is the pause's in FLEET.
func (x *Inboxes) Pause(handle string, position uint64, stop bool) {
	b := x.of(handle)
	if b == nil {
		return
	}
	var processes *int
	if stop && b.gate.flying() > 0 {
		processes = x.started.Count(handle)
	}
	b.gate.pause(position, stop, processes)
	if stop {
		x.Programs.Stop(handle, runner.ErrStoppedByPerson)
	}
}

// flying returns how many turns are under way.
func (g *gate) flying() int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return len(g.flights)
}

func (x *Inboxes) held(handle string, epoch uint64) (*inbox, error) {
	b := x.of(handle)
	if b == nil || b.main.m.Tenure.Epoch != epoch {
		return nil, errcode.New(errcode.NotHeld, "this node does not hold seat %q at epoch %d", handle, epoch)
	}
	return b, nil
}

// StopConversation ends the turn that a seat is running in one conversation, as a person's stop does (F4), and pauses
// nothing. It waits until the turn has ended, or ctx ends.
func (x *Inboxes) StopConversation(ctx context.Context, handle string, epoch uint64, conversation string) (PauseFound, error) {
	b, err := x.held(handle, epoch)
	if err != nil {
		return PauseFound{}, err
	}
	found := slices.DeleteFunc(b.gate.underWay(), func(f *flight) bool { return f.conversation != conversation })
	if conversation == "" || len(found) == 0 {
		return PauseFound{State: FoundNone}, nil
	}
	halt(found)
	return awaitFlights(ctx, found), nil
}

// halt ends turns as a person's stop does.
func halt(flights []*flight) {
	for _, f := range flights {
		f.halted.Store(true)
		f.end(runner.ErrStoppedByPerson)
	}
}

// found says what the newest pause of the seat found, if that is at position or later.
// It waits until the turns that were told to end have ended, or ctx ends.
func (x *Inboxes) found(ctx context.Context, handle string, epoch, position uint64) (PauseFound, error) {
	b, err := x.held(handle, epoch)
	if err != nil {
		return PauseFound{}, err
	}
	p := b.gate.lastPause()
	if p.stop && p.position >= position && b.gate.isPaused() && b.gate.still(ctx) == nil {
		p = b.gate.lastPause() // with the turns that were admitted and had not begun
	}
	if len(p.found) == 0 || p.position < position {
		if !x.Programs.Settle(ctx, handle) {
			return PauseFound{State: FoundEnding, Why: "its kept program was told to end and has not yet"}, nil
		}
		err := x.started.Ended(ctx, handle) // a turn before may have left something
		if errors.Is(err, subprocess.ErrAlive) {
			return PauseFound{State: FoundEnding, Why: err.Error()}, nil
		}
		return PauseFound{State: FoundNone}, err
	}
	if !p.stop && slices.ContainsFunc(p.found, (*flight).flying) {
		told := foundRunning(p.found)
		told.Processes = x.started.Count(handle)
		return told, nil
	}
	told := awaitFlights(ctx, p.found)
	told.Processes = p.processes
	if told.State != FoundEnding && !x.Programs.Settle(ctx, handle) {
		told.State, told.Why = FoundEnding, notEnded
	}
	return told, nil
}

func (g *gate) lastPause() paused {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.paused
}

const notEnded = "it was told to end and has not yet"

// foundRunning returns what is told of turns that are running, the oldest first.
func foundRunning(flights []*flight) PauseFound {
	told := PauseFound{State: FoundRunning, Turns: len(flights), Program: flights[0].program, Ran: events.MillisOf(time.Since(flights[0].began))}
	for _, f := range flights {
		told.Mail = append(told.Mail, f.mail[:min(len(f.mail), maxFoundMail-len(told.Mail))]...)
	}
	return told
}

// awaitFlights waits for turns as long as ctx lasts, and says what became of them.
func awaitFlights(ctx context.Context, flights []*flight) PauseFound {
	told, took := foundRunning(flights), time.Duration(0)
	told.State = FoundEnded
	for _, f := range flights {
		select {
		case <-f.done:
		case <-ctx.Done():
		}
		if f.flying() {
			told.State, told.Why = FoundEnding, notEnded
			return told
		}
		switch took = max(took, f.took); {
		case f.left != nil:
			told.State, told.Why = FoundEnding, f.left.Error()
		case f.stopped && told.State == FoundEnded:
			told.State = FoundStopped
		}
	}
	told.Ran = events.MillisOf(took)
	return told
}
