package process_test

import (
	"testing"
	"time"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/seat-tenure/tenure/internal/support/tracing"
)

func TestApprovedCallIsASpanOfTheResume(t *testing.T) {
	atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
		spans := tracetest.NewSpanRecorder()
		d.tracer = tracing.Tracer{Provider: sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans))}
		d.failOver()
		d.mention("U1", "C1", "", "send")
		before := len(spans.Started())
		d.decide("approveJob(id: %q)")
		d.Advance(2 * time.Second)
		all := spans.Started()
		if len(all) != before+3 {
			t.Fatalf("%d spans after the approval, want the resume, the call and the turn of store", len(all)-before)
		}
		resume, call := all[before], all[before+1]
		if call.Name() != "execute_tool send" || call.Parent().SpanID() != resume.SpanContext().SpanID() {
			t.Errorf("got %q after %q, want the call as its child", call.Name(), resume.Name())
		}
		for _, span := range all {
			if span.SpanContext().TraceID() != all[0].SpanContext().TraceID() {
				t.Errorf("%q is in another trace", span.Name())
			}
		}
	})
}
