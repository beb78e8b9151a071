package turn

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// Observer is told what becomes of mail, so that it can be counted. Its methods must
// not block and are called from any goroutine.
type Observer interface {
	// Started: an attempt begins. waited is how long after its event, by this
	// machine's wall clock and the sender's. It is negative for a look back, which waits
	// until the seat rests.
	Started(seat string, attempt int, waited time.Duration)
	// Ended: that attempt is over.
	Ended(seat string, how Ending, attempt int, took time.Duration)
	// Skipped: a trigger will not come back, and this is why. After a settle that
	// was not answered it is told again.
	Skipped(why events.SkipReason)
	// Parked: mail was set aside in DEAD.
	Parked()
	// Called: a tool's call is over. server is the MCP server whose tool it is, "" for one of ours.
	Called(server string, how events.CallOutcome, took time.Duration)
}

// Ending says how an attempt ended.
type Ending string

// Ends of an attempt. After Failed, Fenced, MadeWay and Waiting the mail comes again, unless a model has declined it.
const (
	EndCompleted Ending = "completed"
	EndFailed    Ending = "failed"
	EndFenced    Ending = "fenced"   // the seat moved, or the inbox was told to end (F5)
	EndStopped   Ending = "stopped"  // by a person (F4)
	EndBroke     Ending = "broke"    // after it acted (B1)
	EndPanicked  Ending = "panicked" // B1
	EndMadeWay   Ending = "made_way" // a reflection for mail that came, a model turn for a move, or any turn for a person
	EndWaiting   Ending = "waiting"  // see WaitError
)

func (w *Worker) started(t *Turn) {
	if w.Observe == nil {
		return
	}
	waited := max(0, time.Since(t.Events[0].Time))
	if t.Events[0].Type == events.ReflectionDue {
		waited = -1
	}
	w.Observe.Started(t.Seat, t.Attempt, waited)
}

func (w *Worker) ended(how Ending, t *Turn) {
	if w.Observe != nil {
		w.Observe.Ended(t.Seat, how, t.Attempt, time.Since(t.Began))
	}
}

func (w *Worker) skipped(why events.SkipReason) {
	if w.Observe != nil {
		w.Observe.Skipped(why)
	}
}

func (w *Worker) called(t tool.Tool, how events.CallOutcome, took time.Duration) {
	if w.Observe != nil {
		w.Observe.Called(t.Server(), how, took)
	}
}

func (w *Worker) parked() {
	if w.Observe != nil {
		w.Observe.Parked()
	}
}

// report says what a call has shown of its server. One that was stopped, or never sent, has shown nothing.
func (c *fencedCalls) report(ctx context.Context, t tool.Tool, err error) {
	_, suspends := t.Decide(ctx, nil) // the context has the answer
	answered := err == nil && !suspends
	failed := errors.As(err, new(*health.Error)) && !errors.Is(ctx.Err(), context.Canceled)
	if t.Server() == "" || !answered && !failed {
		return
	}

	run := c.turn.Caller()
	customer := cmp.Or(run.Conversation, run.WorkKey, run.ID)
	if run.Outside { // she can open any number of conversations
		customer = cmp.Or(cmp.Or(run.From...), customer)
	}

	c.health.Report(health.Use{Kind: health.Server, Seat: run.Seat, Name: t.Server(), Tool: t.Name}.Ended(err, customer))
}
