package otlp_test

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/node/otlp"
)

// exportOne sends a span to a collector, and returns the node log.
func exportOne(t *testing.T, query string, headers http.Header, collector http.HandlerFunc) string {
	server := httptest.NewServer(collector)
	defer server.Close()
	var log strings.Builder
	tracer, shutdown, err := otlp.Collector{
		URL: server.URL + query, Sample: 1, Log: slog.New(slog.NewTextHandler(&log, nil)), Headers: func() http.Header { return headers },
	}.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	_, span := tracer.StartAttempt(t.Context(), tracing.Attempt{Seat: "writer"})
	span.End("")
	if provider, ok := tracer.Provider.(interface{ ForceFlush(context.Context) error }); ok {
		provider.ForceFlush(t.Context()) // shutdown would give up after a second
	}
	shutdown()
	return log.String()
}

func TestCollectorsAnswerHasNoKey(t *testing.T) {
	t.Setenv("OTEL_EXPORTER_OTLP_HEADERS", "x-team=hunter2-of-env")
	log := exportOne(t, "?k=hunter2%2Fof-url", http.Header{"Authorization": {"ApiKey hunter2-of-file"}}, func(w http.ResponseWriter, r *http.Request) {
		key := strings.TrimPrefix(r.Header.Get("Authorization"), "ApiKey ")
		http.Error(w, fmt.Sprintln("unknown keys", key, r.Header.Get("X-Team"), r.URL.Query().Get("k"), r.URL.RawQuery), http.StatusUnauthorized)
	})
	if strings.Contains(log, "hunter2") || !strings.Contains(log, "unknown keys [secret] [secret] [secret] k=[secret]") {
		t.Errorf("the log has: %s", log)
	}
}

func TestSDKDisabled(t *testing.T) {
	for value, want := range map[string]int32{"true": 0, "TRUE": 0, "false": 1, "": 1} {
		t.Setenv("OTEL_SDK_DISABLED", value)
		var requests atomic.Int32
		log := exportOne(t, "", nil, func(http.ResponseWriter, *http.Request) { requests.Add(1) })
		if requests.Load() != want || strings.Contains(log, "tracing_disabled") != (want == 0) {
			t.Errorf("%q: %d requests, want %d; the log has: %s", value, requests.Load(), want, log)
		}
	}
}
