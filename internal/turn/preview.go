package turn

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// previewHub takes the previews of attempts.
type previewHub interface {
	Begin(handle string, epoch uint64, ids []string) (_ *preview.Writer, end func(error))
}

var errAborted = errors.New("the attempt panicked")

// Preview lets callers watch the worker's attempts.
func (w *Worker) Preview(hub previewHub) {
	w.Around = append(w.Around, func(ctx context.Context, t *Turn, next func(context.Context) (runner.Reply, error)) (_ runner.Reply, err error) {
		if t.Events[0].Type == events.ReflectionDue { // it reads the turns of many callers, and answers none
			return next(ctx)
		}
		writer, end := hub.Begin(t.Seat, t.Epoch, t.mail())
		err = errAborted
		defer func() { end(err) }()
		return next(preview.With(ctx, writer))
	})
}

// announce reports a call of one of the seat's tools, and returns the context for the tool, whose work is not the reply.
func (c *fencedCalls) announce(ctx context.Context, t tool.Tool) context.Context {
	w := preview.From(ctx)
	if w == nil || t.Name == "" { // the name of a tool that does not exist is the agent's own text
		return ctx
	}
	if c.turn.Rewords {
		w.Remark()
	}
	w.Call(t.Name)
	return preview.With(ctx, nil)
}
