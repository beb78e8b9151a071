package node_test

import (
	"testing"
	"testing/synctest"
	"time"

	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/seat-tenure/tenure/internal/fleet/seat/seattest"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/node"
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

func TestAttemptsOnTwoNodesShareTheTraceThatTheRecordNames(t *testing.T) {
	atFrontDesk(t, "", func(t *testing.T, d *frontDesk) {
		spans := tracetest.NewSpanRecorder()
		d.tracer = tracing.Tracer{Provider: sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans), sdktrace.WithIDGenerator(tracing.IDs{}))}
		d.failOver()
		d.api("POST /seats/support/mail", `{"text":"slow"}`, `202`, "Idempotency-Key", "m")
		d.Advance(time.Second)
		d.failOver()
		d.Advance(time.Minute)

		all := spans.Started()
		if len(all) < 2 {
			t.Fatalf("%d spans, want two attempts", len(all))
		}
		id := all[0].SpanContext().TraceID()
		if again := all[1].SpanContext().TraceID(); again != id {
			t.Errorf("the attempts are in the traces %s and %s", id, again)
		}
		d.graphql(`{turnRecord(handle: "support", eventId: "m") {traceId}}`, id.String())
	})
}

func TestARecordNamesItsTrace(t *testing.T) {
	const id = "0af7651916cd43dd8448eb211c80319c"
	synctest.Test(t, func(t *testing.T) {
		f := seattest.New(t, time.Minute)
		node := boot(t, f, "a", nil, func(*node.Given) {})
		node.apply(t, []byte("company: {name: Acme}\nroles: [{handle: desk, runner: {echo: {}}}]"))
		f.Until(func() bool { return node.held() == 1 })

		d := &frontDesk{t: t, node: node}
		d.api("POST /seats/desk/mail?wait=1m", `{}`, `200`, "Idempotency-Key", "m", "traceparent", "00-"+id+"-b7ad6b7169203331-01")
		d.graphql(`{turnRecord(handle: "desk", eventId: "m") {traceId}}`, id)
	})
}
