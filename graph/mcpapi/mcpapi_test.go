package mcpapi_test

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/seat-tenure/tenure/aggregates/identity"
	"github.com/seat-tenure/tenure/graph/adapter"
	"github.com/seat-tenure/tenure/graph/mcpapi"
	"github.com/seat-tenure/tenure/internal/mail/intake"
	"github.com/seat-tenure/tenure/internal/mail/outcome"
	"github.com/seat-tenure/tenure/internal/mail/preview"
	"github.com/seat-tenure/tenure/projections"
)

// silent is a node whose work never ends.
type silent struct{ mcpapi.Node }

func (silent) Caller(context.Context) identity.Principal {
	return identity.OfToken("ann", identity.Send)
}
func (silent) WaitOf(context.Context, intake.Ref) *outcome.Wait  { return nil }
func (silent) HasRecords() bool                                  { return false }
func (silent) Guard(_ context.Context, serve func() error) error { return serve() }
func (silent) Enter(context.Context, string) (func(), error)     { return func() {}, nil }
func (silent) Explain(_ context.Context, e error) *adapter.Problem {
	return &adapter.Problem{Message: e.Error()}
}

func (silent) Wait(ctx context.Context, _ intake.Ref, wait time.Duration, _ func(preview.Event) error) (projections.Completion, bool, error) {
	select {
	case <-ctx.Done():
	case <-time.After(wait):
	}
	return projections.Completion{}, false, ctx.Err()
}

func TestAWaitEndsWithItsCallerOrItsLimit(t *testing.T) {
	for stays, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: mcpapi.MaxWait} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), stays)
			defer cancel()
			r := httptest.NewRequestWithContext(ctx, http.MethodPost, "/mcp", strings.NewReader(
				`{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"get_result","arguments":{"seat":"desk","id":"m","wait_seconds":600}}}`))
			r.Header = http.Header{"Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"}}
			began := time.Now()
			if mcpapi.New(silent{}).ServeHTTP(httptest.NewRecorder(), r); time.Since(began) != want {
				t.Errorf("for a caller who stays %s, the call takes %s", stays, time.Since(began))
			}
		})
	}
}

func TestAProxyOnLoopbackMayUseItsOwnName(t *testing.T) {
	ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv6loopback, Port: 8420})
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, "http://tenure.shop.example/mcp", strings.NewReader(`{"jsonrpc":"2.0","id":1,"method":"ping"}`))
	r.Header = http.Header{"Content-Type": {"application/json"}, "Accept": {"application/json, text/event-stream"}}
	w := httptest.NewRecorder()
	if mcpapi.New(silent{}).ServeHTTP(w, r); w.Code != http.StatusOK {
		t.Errorf("got %d %s", w.Code, w.Body)
	}
}
