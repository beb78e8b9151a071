// Package tracing records attempts, model requests and tool calls as OpenTelemetry spans. Its functions take names and
// numbers only, so no mail, prompt, argument or error text can reach a span.
//
// An attempt's span travels in the context, and the other spans exist only below it. Without one nothing is allocated.
// Everything here may be used from several goroutines.
package tracing

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"net/http"
	"net/url"
	"strconv"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/codes"
	"go.opentelemetry.io/otel/propagation"
	semconv "go.opentelemetry.io/otel/semconv/v1.41.0"
	"go.opentelemetry.io/otel/trace"
)

// Header is the name of the W3C trace context in HTTP and in MCP's _meta.
const Header = "traceparent"

// Tracer starts the spans of attempts. The zero value records nothing, and passes an incoming trace context on.
type Tracer struct{ Provider trace.TracerProvider }

// Attempt describes one attempt at a turn.
type Attempt struct {
	Seat, AgentID, Conversation, WorkKey string
	Provider, Model                      string // of the agent, if known
	Epoch                                uint64
	Number                               int

	Parent string   // a traceparent; if it is invalid, a trace begins
	Links  []string // traceparents of other causes; invalid ones are ignored
	// Origin names the mail. If the provider uses IDs, attempts with one Origin and no Parent share a trace.
	Origin string
}

// Span is a span in progress. The zero value does nothing.
type Span struct{ span trace.Span }

// StartAttempt starts the span of an attempt.
func (t Tracer) StartAttempt(ctx context.Context, a Attempt) (context.Context, Span) {
	// A seat's loop may descend from the API request that moved the seat, which did not cause this work.
	ctx = trace.ContextWithSpanContext(ctx, parse(ctx, a.Parent))
	if t.Provider == nil {
		return ctx, Span{}
	}
	attrs := []attribute.KeyValue{semconv.GenAIOperationNameInvokeAgent, attribute.Int64("tenure.epoch", int64(a.Epoch)), attribute.Int("tenure.attempt", a.Number)}
	for _, attr := range [...]attribute.KeyValue{
		semconv.GenAIAgentName(a.Seat), semconv.GenAIAgentID(a.AgentID), semconv.GenAIConversationID(a.Conversation),
		semconv.GenAIProviderNameKey.String(a.Provider), semconv.GenAIRequestModel(a.Model), attribute.String("tenure.work_key", a.WorkKey),
	} {
		if attr.Value.AsString() != "" {
			attrs = append(attrs, attr)
		}
	}
	var links []trace.Link
	for _, link := range a.Links {
		if cause := parse(ctx, link); cause.IsValid() {
			links = append(links, trace.Link{SpanContext: cause})
		}
	}

	ctx = context.WithValue(ctx, originKey{}, a.Origin)

	return start(ctx, t.Provider, "invoke_agent "+a.Seat, trace.WithAttributes(attrs...), trace.WithLinks(links...))
}

type originKey struct{}

// IDs generates the ids of spans for the SDK. It derives the id of a new trace from Attempt.Origin, so that all nodes
// put the attempts at one mail into one trace, and sample them alike.
type IDs struct{}

// NewIDs returns the ids of a span that has no parent.
func (g IDs) NewIDs(ctx context.Context) (trace.TraceID, trace.SpanID) {
	origin, _ := ctx.Value(originKey{}).(string)
	if origin == "" {
		origin = rand.Text()
	}

	digest := sha256.Sum256([]byte(origin))
	id := trace.TraceID(digest[:16])
	return id, g.NewSpanID(ctx, id)
}

// NewSpanID returns a random id.
func (IDs) NewSpanID(context.Context, trace.TraceID) (id trace.SpanID) {
	_, _ = rand.Read(id[:]) // it never fails
	return id
}

// SampledID returns the id of ctx's trace. It is "" if there is none, or if no collector gets that trace.
func SampledID(ctx context.Context) string {
	span := trace.SpanContextFromContext(ctx)
	if !span.IsValid() || !span.IsSampled() {
		return ""
	}
	return span.TraceID().String()
}

// StartChat starts the span of a request to a model that speaks OpenAI's protocol. Of the endpoint's URL, only the host
// and port are recorded.
func StartChat(ctx context.Context, model, endpoint string) (context.Context, Span) {
	parent := trace.SpanFromContext(ctx)
	if !parent.IsRecording() {
		return ctx, Span{}
	}
	return start(ctx, parent.TracerProvider(), "chat "+model, trace.WithSpanKind(trace.SpanKindClient),
		trace.WithAttributes(semconv.GenAIOperationNameChat, semconv.GenAIProviderNameOpenAI, semconv.GenAIRequestModel(model)),
		trace.WithAttributes(server(endpoint)...))
}

func server(endpoint string) []attribute.KeyValue {
	u, err := url.Parse(endpoint)
	if err != nil || u.Hostname() == "" {
		return nil
	}
	port, err := strconv.Atoi(u.Port())
	if err != nil {
		port = map[string]int{"http": 80, "https": 443}[u.Scheme]
	}
	return []attribute.KeyValue{semconv.ServerAddress(u.Hostname()), semconv.ServerPort(port)}
}

// StartTool starts the span of a tool call. name is "" for a tool that does not exist: an agent made that name up, so
// it is content.
func StartTool(ctx context.Context, name string) (context.Context, Span) {
	parent := trace.SpanFromContext(ctx)
	if !parent.IsRecording() {
		return ctx, Span{}
	}
	if name == "" {
		name = "unknown"
	}
	return start(ctx, parent.TracerProvider(), "execute_tool "+name, trace.WithAttributes(semconv.GenAIOperationNameExecuteTool, semconv.GenAIToolName(name)))
}

func start(ctx context.Context, provider trace.TracerProvider, name string, options ...trace.SpanStartOption) (context.Context, Span) {
	ctx, span := provider.Tracer("github.com/seat-tenure/tenure", trace.WithSchemaURL(semconv.SchemaURL)).Start(ctx, name, options...)
	return ctx, Span{span}
}

// SetUsage records the tokens that were used. input includes cached, which is left out if it is 0: many endpoints do
// not report it.
func (s Span) SetUsage(input, cached, output int64) {
	if s.span == nil {
		return
	}
	s.span.SetAttributes(semconv.GenAIUsageInputTokensKey.Int64(input), semconv.GenAIUsageOutputTokensKey.Int64(output))
	if cached > 0 {
		s.span.SetAttributes(semconv.GenAIUsageCacheReadInputTokensKey.Int64(cached))
	}
}

// SetProvider replaces the provider of a request's span.
func (s Span) SetProvider(name string) {
	if s.span != nil {
		s.span.SetAttributes(semconv.GenAIProviderNameKey.String(name))
	}
}

// End ends the span. errorType is "" for success, or one of a few fixed words.
func (s Span) End(errorType string) {
	if s.span == nil {
		return
	}
	if errorType != "" {
		s.span.SetAttributes(semconv.ErrorTypeKey.String(errorType))
		s.span.SetStatus(codes.Error, "")
	}
	s.span.End()
}

// TraceParent returns the traceparent of ctx's span, or "" if there is none.
func TraceParent(ctx context.Context) string {
	if !trace.SpanContextFromContext(ctx).IsValid() {
		return ""
	}
	carrier := propagation.MapCarrier{}
	propagation.TraceContext{}.Inject(ctx, carrier)
	return carrier[Header]
}

// parse returns the span that a traceparent names, or an invalid one.
func parse(ctx context.Context, traceparent string) trace.SpanContext {
	ctx = trace.ContextWithSpanContext(ctx, trace.SpanContext{}) // else an invalid value would yield ctx's span
	return trace.SpanContextFromContext(propagation.TraceContext{}.Extract(ctx, propagation.MapCarrier{Header: traceparent}))
}

// Handler makes the traceparent of a request available to next through TraceParent.
func Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if value := r.Header.Get(Header); value != "" {
			r = r.WithContext(trace.ContextWithSpanContext(r.Context(), parse(r.Context(), value)))
		}
		next.ServeHTTP(w, r)
	})
}
