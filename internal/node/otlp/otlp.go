// Package otlp exports spans over OTLP/HTTP, in the background. Ending a span never waits for the collector: when the
// queue is full, spans are dropped.
package otlp

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"net/url"
	"os"
	"strings"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	semconv "go.opentelemetry.io/otel/semconv/v1.41.0"
	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/internal/config/secret"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
)

const (
	batchDelay     = time.Second
	requestTimeout = 10 * time.Second
	flushTimeout   = time.Second
)

// Collector says where a node's spans go.
type Collector struct {
	URL     string             // without a path, the standard one is added
	Headers func() http.Header // those that are valid now; may be nil
	Sample  float64            // the share of new traces to record; others keep their parent's decision

	Node, Version string
	Log           *slog.Logger
}

// Open returns a tracer that exports to the collector, and a function that flushes and ends it. With
// OTEL_SDK_DISABLED=true, the tracer records nothing.
func (c Collector) Open(ctx context.Context) (_ tracing.Tracer, shutdown func(), _ error) {
	if strings.EqualFold(strings.TrimSpace(os.Getenv("OTEL_SDK_DISABLED")), "true") { // the Go SDK ignores it
		c.Log.Info("tracing_disabled", "by", "OTEL_SDK_DISABLED")
		return tracing.Tracer{}, func() {}, nil
	}
	endpoint, err := url.Parse(c.URL)
	if err != nil {
		return tracing.Tracer{}, nil, err
	}
	if endpoint.Path == "" {
		endpoint.Path = "/v1/traces"
	}
	client := &http.Client{
		Transport: transport{endpoint.RawQuery, c.Headers}, Timeout: requestTimeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }, // the headers hold keys
	}
	exporter, err := otlptracehttp.New(ctx, otlptracehttp.WithEndpointURL(endpoint.String()), otlptracehttp.WithHTTPClient(client))
	if err != nil {
		return tracing.Tracer{}, nil, err
	}
	node := resource.NewSchemaless(semconv.ServiceName("tenure"), semconv.ServiceInstanceID(c.Node), semconv.ServiceVersion(c.Version))
	node, _ = resource.Merge(node, resource.Environment()) // fails only if both have a schema
	life, abort := context.WithCancel(context.WithoutCancel(ctx))
	provider := sdktrace.NewTracerProvider(
		sdktrace.WithBatcher(&loggingExporter{exporter, life, c.Log, rate.Sometimes{Interval: time.Minute}}, sdktrace.WithBatchTimeout(batchDelay)),
		sdktrace.WithSampler(sdktrace.ParentBased(sdktrace.TraceIDRatioBased(c.Sample))),
		sdktrace.WithResource(node),
		sdktrace.WithIDGenerator(tracing.IDs{}),
	)
	return tracing.Tracer{Provider: provider}, func() {
		defer abort()
		defer time.AfterFunc(flushTimeout, abort).Stop()
		_ = provider.Shutdown(context.WithoutCancel(ctx)) // failed exports are logged
	}, nil
}

// transport adds the current headers, and the URL's query, which the exporter drops.
type transport struct {
	query   string
	headers func() http.Header
}

func (t transport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	if r.URL.RawQuery = t.query; t.headers != nil {
		maps.Copy(r.Header, t.headers())
	}
	if sent, ok := r.Context().Value(sentKey{}).(*[]string); ok {
		*sent = append(*sent, credentials(r)...)
	}
	return http.DefaultTransport.RoundTrip(r)
}

// sentKey holds the credentials that one export has sent. The current ones would not do: they may have been rotated.
type sentKey struct{}

// credentials returns all of a request that may be a key, whether it came from the node file or the environment.
func credentials(r *http.Request) (values []string) {
	for name, some := range r.Header {
		if name != "Content-Type" && name != "Content-Encoding" && name != "User-Agent" {
			values = append(values, some...)
		}
	}
	for _, some := range r.URL.Query() {
		values = append(values, some...)
	}
	for pair := range strings.SplitSeq(r.URL.RawQuery, "&") {
		_, escaped, _ := strings.Cut(pair, "=")
		values = append(values, escaped)
	}
	for _, value := range values {
		if _, key, ok := strings.Cut(value, " "); ok { // after a scheme, such as ApiKey
			values = append(values, key)
		}
	}
	return values
}

// loggingExporter reports failures in the node's log, which the SDK would print to stderr, and gives up when life ends.
type loggingExporter struct {
	sdktrace.SpanExporter
	life context.Context
	log  *slog.Logger
	warn rate.Sometimes
}

func (e *loggingExporter) ExportSpans(ctx context.Context, spans []sdktrace.ReadOnlySpan) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(e.life, cancel)() //nolint:contextcheck // the node's shutdown ends it too
	if e.life.Err() != nil {                  // AfterFunc cancels in a goroutine, which a request could overtake
		cancel()
	}
	var sent []string
	if err := e.SpanExporter.ExportSpans(context.WithValue(ctx, sentKey{}, &sent), spans); err != nil {
		e.warn.Do(func() {
			text := secret.Hide(sent...)(err.Error()) // it has the collector's answer, which may quote a key
			e.log.Warn("trace_export_failed", "spans", len(spans), "err", fmt.Sprintf("%.500s", text), "do", "check the collector, tracing.url and tracing.headers_file; work goes on without these spans")
		})
	}
	return nil
}

var headerLine = lazy.Regexp(`^([\w.-]+)[ \t]*:[ \t]*([[:print:]]+)$`)

// ParseHeaders reads "Name: value" lines, skipping blank lines and comments. Errors quote nothing: the values are keys.
func ParseHeaders(text string) (http.Header, error) {
	headers := http.Header{}
	for i, line := range strings.Split(strings.TrimPrefix(text, "\ufeff"), "\n") {
		if line = strings.TrimSpace(line); line == "" || line[0] == '#' {
			continue
		}
		match := headerLine.FindStringSubmatch(line)
		if match == nil {
			return nil, fmt.Errorf("line %d is not a header: write Name: value, in ASCII", i+1)
		}
		headers.Add(match[1], match[2])
	}
	return headers, nil
}
