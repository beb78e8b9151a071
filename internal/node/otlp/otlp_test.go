package otlp_test

import (
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"reflect"
	"strings"
	"testing"

	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/node/otlp"
)

// TestHungCollectorDelaysNothing: far more spans than the queue holds end, and the node shuts down, while the collector
// still holds the first request.
func TestHungCollectorDelaysNothing(t *testing.T) {
	requests := make(chan string, 99)
	hung := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		requests <- r.URL.String() + " " + r.Header.Get("Key")
		<-r.Context().Done()
	}))
	defer hung.Close()
	var log strings.Builder
	tracer, shutdown, err := otlp.Collector{
		URL: hung.URL + "?tenant=a", Sample: 1, Log: slog.New(slog.NewTextHandler(&log, nil)), Headers: func() http.Header { return http.Header{"Key": {"k"}} },
	}.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	for range 5000 {
		_, span := tracer.StartAttempt(t.Context(), tracing.Attempt{Seat: "writer"})
		span.End("")
	}
	if got, want := <-requests, "/v1/traces?tenant=a k"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if shutdown(); len(requests) > 0 || strings.Count(log.String(), "trace_export_failed") != 1 {
		t.Errorf("%d more requests were waited for; the log has: %s", len(requests), &log)
	}
}

// TestSampling: the share applies to new traces, and a parent's decision stands.
func TestSampling(t *testing.T) {
	collector := httptest.NewServer(http.NotFoundHandler())
	defer collector.Close()
	const parent = "00-11111111111111111111111111111111-1111111111111111-"
	for _, c := range []struct {
		sample      float64
		parent, bit string
	}{{0, "", "0"}, {1, "", "1"}, {0, parent + "01", "1"}, {1, parent + "00", "0"}} {
		tracer, shutdown, err := otlp.Collector{URL: collector.URL, Sample: c.sample}.Open(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		if ctx, _ := tracer.StartAttempt(t.Context(), tracing.Attempt{Parent: c.parent}); !strings.HasSuffix(tracing.TraceParent(ctx), c.bit) {
			t.Errorf("%+v: got %s", c, tracing.TraceParent(ctx))
		}
		shutdown()
	}
}

func TestParseHeaders(t *testing.T) {
	got, err := otlp.ParseHeaders("\ufeff# keys\r\n\r\n authorization : Basic a:b== \r\nx-team:7")
	if want := (http.Header{"Authorization": {"Basic a:b=="}, "X-Team": {"7"}}); !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, %v; want %v", got, err, want)
	}
	for _, line := range []string{"key=hunter2", "my key: hunter2", "hunter2:", "key: hunter2\x00"} {
		if _, err := otlp.ParseHeaders("\n" + line); err == nil || !strings.HasPrefix(err.Error(), "line 2 ") || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v", line, err)
		}
	}
}

// FuzzParseHeaders: net/http writes what was accepted unchanged.
func FuzzParseHeaders(f *testing.F) {
	f.Add("A: b\r\n#\na:c d")
	f.Fuzz(func(t *testing.T, text string) {
		headers, err := otlp.ParseHeaders(text)
		var wire strings.Builder
		headers.Write(&wire)
		if again, _ := otlp.ParseHeaders(wire.String()); err == nil && !reflect.DeepEqual(again, headers) {
			t.Errorf("got %v, then %v", headers, again)
		}
	})
}

func TestAttemptsWithOneOriginShareATrace(t *testing.T) {
	collector := httptest.NewServer(http.NotFoundHandler())
	defer collector.Close()
	tracer, shutdown, err := otlp.Collector{URL: collector.URL, Sample: 1, Log: slog.New(slog.DiscardHandler)}.Open(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer shutdown()

	var ids []string
	for _, origin := range []string{"m1", "m1", "m2"} {
		ctx, _ := tracer.StartAttempt(t.Context(), tracing.Attempt{Origin: origin})
		ids = append(ids, tracing.SampledID(ctx))
	}
	if ids[0] != ids[1] || ids[0] == ids[2] {
		t.Errorf("got the traces %q, want the first two alike", ids)
	}
}
