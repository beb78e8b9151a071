package turn

import (
	"cmp"
	"context"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
)

// Trace makes each attempt a span that includes its approved call. agent names a seat's provider and model.
func (w *Worker) Trace(tracer tracing.Tracer, agent func(handle string) (provider, model string)) {
	w.trace = func(ctx context.Context, t *Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) {
		if tracer.Provider == nil && t.Baggage.TraceParent == "" && tracing.TraceParent(ctx) == "" {
			return next(ctx)
		}
		attempt := w.describe(t)
		attempt.Provider, attempt.Model = agent(t.Seat)
		ctx, span := tracer.StartAttempt(ctx, attempt)
		failure := "panic"
		defer func() { span.End(failure) }()
		t.Baggage.TraceParent = tracing.TraceParent(ctx)
		reply, err := next(ctx)
		failure = runner.ErrorType(err)
		if t.Usage.Input+t.Usage.Output > 0 {
			span.SetUsage(t.Usage.Input, t.Usage.Cached, t.Usage.Output)
		}
		return reply, err
	}
}

// describe returns what a span records of a turn. The first mail is its parent and the others are links. So is a
// webhook's or a channel's, whose sender must not decide what this company samples.
func (w *Worker) describe(t *Turn) tracing.Attempt {
	a := tracing.Attempt{Seat: t.Seat, AgentID: t.AgentID, WorkKey: t.WorkKey, Epoch: t.Epoch, Number: t.Attempt, Parent: t.Baggage.TraceParent}
	for i, e := range t.Events {
		webhook := e.Type == events.ExternalNotification && (strings.HasPrefix(e.ID, events.HookMailPrefix) || (w.FromChannel != nil && w.FromChannel(e.ID)))
		if i == 0 && webhook {
			a.Parent = ""
		}
		if i > 0 || webhook {
			a.Links = append(a.Links, e.Baggage.TraceParent)
		}
		a.Conversation = e.Conversation
	}

	if len(t.Events) > 0 { // with the time, because an id can be used again, and a webhook's sender can choose it
		first := t.Events[0]
		a.Origin = events.DigestAll(t.AgentID, t.Seat, first.ID, first.Time.UTC().Format(time.RFC3339Nano))
	}

	return a
}

// callErrorType is ErrorType for a tool call. One that panicked has no outcome.
func callErrorType(outcome events.CallOutcome) string {
	if outcome == events.CallMade {
		return ""
	}
	return cmp.Or(string(outcome), "panic")
}
