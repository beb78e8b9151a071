package turn

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
)

// Trace makes each attempt a span that includes its approved call. agent names a seat's provider and model.
func (w *Worker) Trace(tracer tracing.Tracer, agent func(handle string) (provider, model string)) {
	w.trace = func(ctx context.Context, t *Turn, next func(context.Context) (Reply, error)) (Reply, error) {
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
		failure = errorType(err)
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
		webhook := e.Type == events.ExternalNotification && (strings.HasPrefix(e.ID, "hook:") || w.FromChannel != nil && w.FromChannel(e.ID))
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

// recordedTrace returns the id of the trace that an attempt's record names, or "".
func (w *Worker) recordedTrace(ctx context.Context) string {
	if w.Hooks.RecordsTraces == nil || !w.Hooks.RecordsTraces() {
		return ""
	}
	return tracing.SampledID(ctx)
}

// errorType classifies an error for a span, which must not hold its text.
func errorType(err error) string {
	later, isLater := errors.AsType[*llm.LaterError](err)
	switch {
	case err == nil:
		return ""
	case errors.Is(err, ErrStoppedByPerson):
		return "stopped"
	case errors.Is(err, ErrFenced):
		return "fenced"
	case errors.As(err, new(*WaitError)), isLater && later.Limited:
		return "limited"
	case errors.As(err, new(*TimeoutError)), errors.Is(err, context.DeadlineExceeded):
		return "timeout"
	case errors.Is(err, context.Canceled):
		return "canceled"
	case errors.Is(err, llm.ErrContextLength):
		return "context_length"
	case isLater:
		return "unavailable"
	}
	return "failed"
}

// tracedAnswer asks the model in a span.
func tracedAnswer(ctx context.Context, chat *llm.Chat, said []llm.ChatMessage, functions []llm.Function) (llm.ChatMessage, error) {
	ctx, span := tracing.StartChat(ctx, chat.Model, chat.URL)
	if chat.API == llm.Anthropic {
		span.SetProvider("anthropic")
	}
	answer, err := chat.Answer(ctx, said, functions)
	if used := answer.Usage; used != nil && used.Reported {
		span.SetUsage(used.Input, used.Cached, used.Output)
	}
	span.End(errorType(err))
	return answer, err
}

// callErrorType is errorType for a tool call. One that panicked has no outcome.
func callErrorType(outcome events.CallOutcome) string {
	if outcome == events.CallMade {
		return ""
	}
	return cmp.Or(string(outcome), "panic")
}
