package turn_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/turn"
)

func tracedWorker(tracer tracing.Tracer) *turn.Worker {
	w := &turn.Worker{}
	w.Trace(tracer, func(string) (string, string) { return "tenure", "" })
	return w
}

func TestSpanParentsAndLinks(t *testing.T) {
	const first, second = "00-11111111111111111111111111111111-1111111111111111-01", "00-22222222222222222222222222222222-2222222222222222-01"
	mail := func(id, parent string) runner.TriggerEvent {
		return runner.TriggerEvent{ID: id, Type: events.ExternalNotification, Baggage: events.Baggage{TraceParent: parent}}
	}
	for name, c := range map[string]struct {
		batch         []runner.TriggerEvent
		parent, links string
	}{
		"batch":   {[]runner.TriggerEvent{mail("a", first), mail("b", "nonsense"), mail("c", second)}, first, second},
		"webhook": {[]runner.TriggerEvent{mail("hook:github:1", first)}, "", first},
		"invalid": {[]runner.TriggerEvent{mail("a", strings.ReplaceAll(first, "11", "00"))}, "", ""},
	} {
		run := func(tracer tracing.Tracer) (forwarded string) {
			attempt := &turn.Turn{Request: runner.Request{Seat: "writer", Events: c.batch, Baggage: c.batch[0].Baggage}}
			tracedWorker(tracer).Traced(t.Context(), attempt, func(context.Context) (runner.Reply, error) { return runner.Reply{}, errors.New("door code") })
			return attempt.Baggage.TraceParent
		}
		if got := run(tracing.Tracer{}); got != c.parent {
			t.Errorf("%s: with tracing off, %q is forwarded, want %q", name, got, c.parent)
		}
		spans := tracetest.NewSpanRecorder()
		forwarded := run(tracing.Tracer{Provider: sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans))})
		span, parent, links := spans.Ended()[0], "", ""
		if p := span.Parent(); p.IsValid() {
			parent = fmt.Sprintf("00-%s-%s-01", p.TraceID(), p.SpanID())
		}
		for _, l := range span.Links() {
			links += fmt.Sprintf("00-%s-%s-01", l.SpanContext.TraceID(), l.SpanContext.SpanID())
		}
		if parent != c.parent || links != c.links || !strings.Contains(forwarded, span.SpanContext().SpanID().String()) {
			t.Errorf("%s: got parent %q and links %q, and forwarded %q; want %q and %q", name, parent, links, forwarded, c.parent, c.links)
		}
		if all := fmt.Sprint(span.Attributes(), span.Status(), span.Events()); !strings.Contains(all, "error.type") || strings.Contains(all, "door") {
			t.Errorf("%s: the span has %s", name, all)
		}
	}
}

// tracingOfATurn returns all that tracing adds to a turn with one model request and one tool call.
func tracingOfATurn(ctx context.Context, tracer tracing.Tracer) func() {
	around, attempt := tracedWorker(tracer).Traced, &turn.Turn{}
	work := func(ctx context.Context) (runner.Reply, error) {
		chat := func(ctx context.Context, model string) (context.Context, tracing.Span) {
			return tracing.StartChat(ctx, model, "http://127.0.0.1:1/v1")
		}
		for _, start := range []func(context.Context, string) (context.Context, tracing.Span){chat, tracing.StartTool} {
			ctx, span := start(ctx, "name")
			tracing.TraceParent(ctx)
			span.End("")
		}
		return runner.Reply{}, nil
	}
	return func() { around(ctx, attempt, work) }
}

func BenchmarkTracing(b *testing.B) {
	for _, mode := range []string{"off", "on"} {
		b.Run(mode, func(b *testing.B) {
			var tracer tracing.Tracer
			if mode == "on" {
				tracer.Provider = sdktrace.NewTracerProvider()
			}
			run := tracingOfATurn(b.Context(), tracer)
			b.ReportAllocs()
			for b.Loop() {
				run()
			}
		})
	}
}
