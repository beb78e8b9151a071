// Package preview carries what a running turn has said and done so far to whoever waits for it. Previews are not
// stored and may be lost: only the completion is true.
//
// A runner reports through From(ctx). It never has to ask whether anybody watches. Package live takes it from there.
package preview

import (
	"context"
	"sync/atomic"
)

// Kind says what an Event is. The values are the names of server-sent events.
type Kind string

// The kinds of previews.
const (
	Text    Kind = "text"    // a piece of the reply
	Step    Kind = "step"    // a tool is called
	Reset   Kind = "reset"   // discard the text so far
	Waiting Kind = "waiting" // the work waits, until any other event
)

// What work waits for.
const (
	ForPerson = "person" // who is to approve a call, answer a question, or reply herself
	ForCap    = "cap"    // a budget, or a provider's rate limit
	ForQueue  = "queue"  // other mail, a retry, or a node that takes the seat
)

// Event is one preview.
type Event struct {
	Kind Kind   `json:"kind"`
	Text string `json:"text,omitempty"` // the piece, the tool's name, or what the work waits for
}

// Writer takes the previews of one attempt. Its methods never block, may be called from any goroutine, and do
// nothing on a nil Writer.
type Writer struct {
	// OnSecrets, if not nil, gets the arguments of Hide. Set it before the Writer is used.
	OnSecrets func(values ...string)
	// IsWatched, if not nil, answers Watched. Set it before the Writer is used.
	IsWatched func() bool

	emit   func(Event)
	wrote  atomic.Bool // there is text that was not discarded
	remark atomic.Bool // that text is discarded when more follows
}

// NewWriter returns a Writer that calls emit, which must not block and must be safe for concurrent use.
func NewWriter(emit func(Event)) *Writer { return &Writer{emit: emit} }

type contextKey struct{}

// With returns a context in which From returns w. With a nil w, work under the context shows nothing.
func With(ctx context.Context, w *Writer) context.Context {
	return context.WithValue(ctx, contextKey{}, w)
}

// From returns the Writer of the attempt that ctx belongs to, or nil.
func From(ctx context.Context) *Writer {
	w, _ := ctx.Value(contextKey{}).(*Writer)
	return w
}

// Text appends a piece to the reply so far. It must not be reasoning. Secrets are redacted later, also across pieces.
func (w *Writer) Text(piece string) {
	if w == nil || piece == "" {
		return
	}
	if w.remark.Swap(false) {
		w.Reset()
	}
	w.wrote.Store(true)
	w.emit(Event{Text, piece})
}

// Step reports that the agent calls a tool of its own. Calls of the seat's tools are reported by the turn. The text
// so far was a remark on the way: it is discarded when more text follows.
func (w *Writer) Step(tool string) {
	w.Remark()
	w.Call(tool)
}

// Call is Step, but the text goes on afterwards, as that of a program does.
func (w *Writer) Call(tool string) {
	if w != nil {
		w.emit(Event{Step, tool})
	}
}

// Remark says that the text so far is not the reply. It is discarded when more text follows.
func (w *Writer) Remark() {
	if w != nil && w.wrote.Load() {
		w.remark.Store(true)
	}
}

// Reset discards the text so far.
func (w *Writer) Reset() {
	if w != nil {
		w.wrote.Store(false)
		w.remark.Store(false)
		w.emit(Event{Kind: Reset})
	}
}

// Watched reports whether somebody watches just now, for a runner that would not stream otherwise.
func (w *Writer) Watched() bool { return w != nil && w.IsWatched != nil && w.IsWatched() }

// Hide names secrets of this run alone, such as a token: those of the node are known. Call it before the first text.
func (w *Writer) Hide(values ...string) {
	if w != nil && w.OnSecrets != nil {
		w.OnSecrets(values...)
	}
}
