package turn

import (
	"context"
	"encoding/json"
	"errors"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// This file lets outside calls outlive their tenure (docs/design/turns.md).

// lateCalls owns the goroutines of a node that make such calls, or record their results. A turn has at most two for each
// call, and each ends within the call's Wait once the tenure is over.
type lateCalls struct {
	mu      sync.Mutex         // guards what follows
	running map[*flight]string // with the seat
	closed  bool
}

// stop ends the work that matches, and returns it.
func (l *lateCalls) stop(matches func(seat string, f *flight) bool) (found []*flight) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for f, seat := range l.running {
		if matches(seat, f) {
			f.end(runner.ErrStoppedByPerson)
			found = append(found, f)
		}
	}
	return found
}

// close ends all work and waits for it.
func (l *lateCalls) close() {
	l.mu.Lock()
	l.closed = true
	l.mu.Unlock()
	for _, f := range l.stop(func(string, *flight) bool { return true }) {
		<-f.done
	}
}

// outliving makes the calls of one turn outlive its tenure.
type outliving struct {
	worker *Worker
	late   *lateCalls
	tenure commands.Tenure
	turn   Turn // a copy, because the worker writes to its own after the run

	left atomic.Bool // a call that acts was left running
}

// outliving returns nil unless the attempt's calls are to outlive the tenure.
func (w *Worker) outliving(a *attempt, t *Turn) *outliving {
	if w.Memory == nil || t.Rehearsed {
		return nil
	}
	return &outliving{worker: w, late: a.box.gate.late, tenure: a.box.m.Tenure, turn: *t}
}

// start runs work for a turn, and returns what can end and await it. The context of work has the values of ctx.
func (o *outliving) start(ctx context.Context, work func(context.Context)) *flight {
	l, t := o.late, &o.turn
	ctx, end := context.WithCancelCause(context.WithoutCancel(ctx))
	f := &flight{mail: t.mail(), chains: t.chains(), began: time.Now(), end: end, done: make(chan struct{})}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.running == nil {
		l.running = map[*flight]string{}
	}
	l.running[f] = t.Seat
	if l.closed || o.worker.erased(t.Seat, f.mail, f.chains) { // from now on an erasure finds it
		end(runner.ErrStoppedByPerson)
	}
	go func() {
		defer close(f.done)
		defer end(nil)
		work(ctx)
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(l.running, f)
	}()
	return f
}

// wait returns the Wait and the Thread of a call of the tool. Our own tools have neither: their calls can be repeated at once.
func (o *outliving) wait(t tool.Tool) (_ events.Millis, thread string) {
	if o == nil || t.Server() == "" {
		return 0, ""
	}
	return events.MillisOf(max(o.worker.FleetTTL, t.Timeout)), threadOf(o.turn.Conversation())
}

// threadOf returns the Thread of the calls in a conversation. Mail without a conversation shares none.
func threadOf(conversation string) string {
	if conversation == "" {
		return ""
	}
	return events.TurnToken(conversation)
}

// outlive is doRecorded. But if the tenure ends meanwhile, it returns an ErrFenced at once and leaves the call running.
// After a cancellation it waits for the call. Whatever else ends ctx also cancels the call.
func (c *fencedCalls) outlive(ctx context.Context, t tool.Tool, call events.OutsideCall, args json.RawMessage) (json.RawMessage, error) {
	var value json.RawMessage
	var err error
	var broke *runner.PanicError
	f := c.outliving.start(ctx, func(ctx context.Context) {
		defer func() {
			if p := recover(); p != nil {
				broke = &runner.PanicError{Value: p, Stack: debug.Stack()}
			}
		}()
		value, err = c.doRecorded(ctx, t, call, args, false) // a server's call has no ids
	})
	select {
	case <-f.done:
	case <-ctx.Done():
		ctx := c.turn.flight.spareCall(ctx, f, call.Wait.Duration())
		if c.turn.flight.cancelled.Load() != nil && !f.flying() {
			break
		}
		if lost := c.lost(ctx); lost != nil {
			c.outliving.left.CompareAndSwap(false, t.Outside)
			time.AfterFunc(call.Wait.Duration(), func() { f.end(lost) }) // then the next holder goes on
			return nil, &tool.UnheardError{Err: lost}
		}
		f.end(context.Cause(ctx))
		<-f.done
	}
	if broke != nil {
		panic(broke) // for the turn, which recovers it (B1)
	}
	return value, err
}

// reached reports whether a call reached outside, or may have. So does one that a person has denied as a repeat: an
// agent that fails at that would do so in each attempt.
func (c *fencedCalls) reached() bool {
	return c.tools.Reached() || c.denied.Load() || (c.outliving != nil && c.outliving.left.Load())
}

// lost returns an ErrFenced if the turn's tenure is over.
func (c *fencedCalls) lost(ctx context.Context) error {
	if errors.Is(context.Cause(ctx), errDetached) {
		return runner.ErrFenced
	}
	if err := c.fence(); !errors.Is(err, runner.ErrStoppedByPerson) {
		return err
	}
	return nil
}

// recordLate records what became of a call that has a Wait. The turn waits briefly for that, unless its tenure is over.
func (c *fencedCalls) recordLate(ctx context.Context, ended events.CallReturned) {
	o := c.outliving
	f := o.start(ctx, func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, ended.Wait.Duration())
		defer cancel()
		o.worker.Memory.Returned(ctx, o.tenure, &o.turn, ended)
	})
	if c.lost(ctx) != nil {
		return
	}
	select {
	case <-f.done:
	case <-time.After(recordedFor):
	}
}
