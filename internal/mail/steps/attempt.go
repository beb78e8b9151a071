// Package steps keeps the record of turns: what each attempt read, asked, called and answered. It writes the stream
// TURNS, reads it on demand, and trims it. Nothing's safety rests on the record, so it never fails a turn, and it
// delays one only for a bounded time. See docs/design/turns.md.
package steps

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// maxSteps is how many steps of one attempt are recorded before its end. A program may make any number of reads.
const maxSteps = 5000

// Recorder takes the steps of one attempt. Its methods may be called from any goroutine, and do nothing on a nil
// Recorder. The values of a step must not change afterwards.
type Recorder struct {
	w    *Writer             // nil: see Collect
	head events.TurnRecorded // without steps

	// Guarded by w.mu.
	number  int
	closed  []events.Event // written before pending
	pending []events.TurnStep
	extra   []events.Event // written behind them
	part    string
	queued  int  // bytes of all three
	listed  bool // it is in w.dirty
	due     bool // the next write takes them

	collect func(events.TurnStep)
	barred  atomic.Bool // see BarResume
}

// Collect returns a Recorder that stores nothing, and hands each step to add. Only Add and the waits may be used on it.
func Collect(add func(events.TurnStep)) *Recorder { return &Recorder{collect: add} }

type contextKey struct{}

// With returns a context in which From returns r.
func With(ctx context.Context, r *Recorder) context.Context {
	return context.WithValue(ctx, contextKey{}, r)
}

// From returns the Recorder of the attempt that ctx belongs to, or nil.
func From(ctx context.Context) *Recorder {
	r, _ := ctx.Value(contextKey{}).(*Recorder)
	return r
}

// Add records a step, and numbers it.
func (r *Recorder) Add(s events.TurnStep) {
	if r == nil {
		return
	}
	if s.Kind == events.StepAnswer && r.barred.Load() {
		s.Final = true
	}
	if s.Kind == events.StepCall && r.barred.Load() {
		s.Digest = ""
	}

	if r.w == nil {
		r.collect(s)
	} else {
		r.w.add(r, s, events.PartSteps)
	}
}

// Resumable reports whether a later attempt may go on from a step that is added now.
func (r *Recorder) Resumable(s events.TurnStep) bool {
	barred := r != nil && r.barred.Load() && (s.Kind == events.StepAnswer || s.Kind == events.StepCall)
	return !s.Final && !barred
}

// HasSecret reports whether the record would remove something from a text.
func (r *Recorder) HasSecret(text []byte) bool {
	if r == nil || r.w == nil || r.w.Hider == nil {
		return false
	}
	hide := r.w.Hider()

	return hide != nil && hide(string(text)) != string(text)
}

// BarResume keeps later attempts from going on from the rounds that follow. Each round says so itself, because a crash leaves no end.
func (r *Recorder) BarResume() {
	if r != nil {
		r.barred.Store(true)
	}
}

// End records the last step.
func (r *Recorder) End(s events.TurnStep, failed bool) {
	if r == nil {
		return
	}
	part := events.PartEnded
	if s.Kind = events.StepEnded; failed {
		part = events.PartFailed
	}
	r.w.add(r, s, part)
}

// Use is one use of a tool that a coding agent has of its own.
type Use struct {
	Tool         string
	Args, Result json.RawMessage // what is no JSON is kept as text
	Error        string
	Began, Ended time.Time // zero: now
}

// Used records a use of the agent's own tool. Calls of the seat's tools are recorded by the turn.
func (r *Recorder) Used(u Use) {
	s := events.TurnStep{Kind: events.StepOwnTool, At: u.Began, Tool: u.Tool, Input: u.Args, Output: u.Result, Error: u.Error, Outcome: string(events.CallMade)}
	if u.Error != "" {
		s.Outcome = string(events.CallFailed)
	}
	if !u.Began.IsZero() && u.Ended.After(u.Began) {
		s.Took = events.MillisOf(u.Ended.Sub(u.Began))
	}
	r.Add(s)
}

// Keep stores the turn as later turns of its conversation are to read it.
func (r *Recorder) Keep(scope, conversation string, e events.ExchangeKept) {
	if r == nil {
		return
	}
	e.Handle, e.Thread, e.Work = r.head.Handle, historyToken(scope, conversation), r.head.Work
	e.WorkKey, e.EventIDs, e.Began = r.head.WorkKey, r.head.EventIDs, r.head.Began
	r.w.addExtra(r, e, len(e.Messages))
}

// historyToken has the scope, so that no turn can find the history of another.
func historyToken(scope, conversation string) string {
	return events.TurnToken(events.DigestAll(scope, conversation))
}

// Sync waits until the steps so far are stored, but only briefly, and not at all while the stream does not answer.
func (r *Recorder) Sync(ctx context.Context) { r.BeginSync()(ctx) }

// BeginSync is Sync in two halves, for a caller who has something else to wait for meanwhile.
func (r *Recorder) BeginSync() (wait func(context.Context)) {
	if r == nil || r.w == nil {
		return func(context.Context) {}
	}
	written := r.w.hurry(&r.due)
	return func(ctx context.Context) { r.w.await(ctx, written) }
}

// Version returns the version that the attempt's program or service has reported, or "".
func (a Attempt) Version() string {
	for _, s := range a.Steps {
		if s.Version != "" {
			return s.Version
		}
	}

	return ""
}
