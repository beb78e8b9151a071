package tracing_test

import (
	"strings"
	"testing"

	"go.opentelemetry.io/otel/attribute"
	sdktrace "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/sdk/trace/tracetest"

	"github.com/seat-tenure/tenure/internal/lib/tracing"
)

func TestChatNamesServerAndCachedTokens(t *testing.T) {
	for endpoint, want := range map[string]string{
		"https://me:hunter2@models.example/v1?key=hunter2": "server.address=models.example,server.port=443",
		"http://[::1]:8080/v1":                             "server.address=::1,server.port=8080",
	} {
		spans := tracetest.NewSpanRecorder()
		ctx, _ := tracing.Tracer{Provider: sdktrace.NewTracerProvider(sdktrace.WithSpanProcessor(spans))}.StartAttempt(t.Context(), tracing.Attempt{})
		_, chat := tracing.StartChat(ctx, "small", endpoint)
		chat.SetUsage(100, 60, 5)
		chat.End("")
		set := attribute.NewSet(spans.Ended()[0].Attributes()...)
		got := set.Encoded(attribute.DefaultEncoder())
		if !strings.HasSuffix(got, want) || !strings.Contains(got, "gen_ai.usage.cache_read.input_tokens=60") || strings.Contains(got, "hunter2") {
			t.Errorf("%s: got %s", endpoint, got)
		}
	}
}
