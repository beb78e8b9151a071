// Package preview carries what a running turn has said and done so far to whoever waits for it. Previews are not
// stored and may be lost: only the completion is true.
//
// A runner reports through From(ctx). It never has to ask whether anybody watches.
package preview

import "context"

// Kind says what an Event is. The values are the names of server-sent events.
type Kind string

// The kinds of previews.
const (
	Text    Kind = "text"    // a piece of the reply
	Step    Kind = "step"    // a tool is called
	Reset   Kind = "reset"   // discard the text so far
	Waiting Kind = "waiting" // the work waits for a person, a cap or a queue
)

// Event is one preview.
type Event struct {
	Kind Kind   `json:"kind"`
	Text string `json:"text,omitempty"` // the piece, the tool's name, or what the work waits for
}

// Writer takes the previews of one attempt. Its methods never block, may be called from any goroutine, and do
// nothing on a nil Writer.
type Writer struct{ emit func(Event) }

// NewWriter returns a Writer that calls emit, which must not block and must be safe for concurrent use.
func NewWriter(emit func(Event)) *Writer { return &Writer{emit} }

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
	if w != nil && piece != "" {
		w.emit(Event{Text, piece})
	}
}

// Step reports that the agent calls a tool of its own. Calls of the seat's tools are reported by the turn. The text
// so far was a remark on the way: it is discarded when more text follows.
func (w *Writer) Step(tool string) {
	if w != nil {
		w.emit(Event{Step, tool})
	}
}

// Reset discards the text so far.
func (w *Writer) Reset() {
	if w != nil {
		w.emit(Event{Kind: Reset})
	}
}
