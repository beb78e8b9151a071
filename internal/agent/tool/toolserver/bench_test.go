package toolserver_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
	"github.com/seat-tenure/tenure/internal/agent/tool/toolserver"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// agentOf is the session of an agent with its seat's tools, which it has through the gateway.
func agentOf(tb testing.TB, shop *toolserver.Servers, seat string) *mcp.ClientSession {
	tb.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	g := gateway.New(l)
	ctx, stop := context.WithCancel(tb.Context())
	served := make(chan error, 1)
	go func() { served <- g.Serve(ctx) }()
	kit, err := tool.NewKit(tool.Run{ID: "run", Seat: seat}, shop.Tools(ctx, seat))
	if err != nil {
		tb.Fatal(err)
	}
	turn := g.Open(ctx, shop.Tools(ctx, seat), func(ctx context.Context, _, name string, args json.RawMessage) (json.RawMessage, error) {
		return kit.Call(ctx, name, args)
	})
	tb.Cleanup(func() { turn.Close(); stop(); <-served })
	return connect(tb, &mcp.StreamableClientTransport{Endpoint: g.URL(), HTTPClient: &http.Client{Transport: bearer(turn.Token)}, DisableStandaloneSSE: true})
}

func connect(tb testing.TB, transport mcp.Transport) *mcp.ClientSession {
	tb.Helper()
	session, err := mcp.NewClient(&mcp.Implementation{Name: "bench", Version: "1"}, nil).Connect(tb.Context(), transport, nil)
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = session.Close() })
	return session
}

// BenchmarkReadingCall calls a server directly and, in turn with that, as agents do: through the gateway. It reports the
// median and the 99th percentile of both.
func BenchmarkReadingCall(b *testing.B) {
	shop := toolserver.New(b.Context(), func(context.Context, string) ([]toolserver.Spec, error) {
		return []toolserver.Spec{serves("shop", "plain")}, nil
	}, subprocess.Mark{DataDir: "d", Incarnation: "n:1"}, slog.New(slog.DiscardHandler))
	if err := shop.Up(b.Context(), component.Held{Tenure: commands.Tenure{Lease: events.SeatLease("writer"), Epoch: 3}}); err != nil {
		b.Fatal(err)
	}
	b.Cleanup(func() {
		if err := shop.Down(context.WithoutCancel(b.Context()), "writer", component.Voluntary); err != nil {
			b.Error(err)
		}
	})
	ways := []struct {
		name, tool string
		session    *mcp.ClientSession
		took       []time.Duration
	}{
		{name: "direct", tool: "stock", session: connect(b, &mcp.CommandTransport{Command: exec.Command(os.Args[0], "serve", "plain")})},
		{name: "gateway", tool: "shop__stock", session: agentOf(b, shop, "writer")},
	}
	for b.Loop() {
		for i := range ways {
			w, began := &ways[i], time.Now()
			if r, err := w.session.CallTool(b.Context(), &mcp.CallToolParams{Name: w.tool, Arguments: map[string]any{}}); err != nil || r.IsError {
				b.Fatal(r, err)
			}
			w.took = append(w.took, time.Since(began))
		}
	}
	for _, w := range ways {
		slices.Sort(w.took)
		for name, n := range map[string]int{"p50": 50, "p99": 99} {
			b.ReportMetric(float64(w.took[len(w.took)*n/100].Microseconds()), w.name+"-"+name+"-µs")
		}
	}
	b.ReportMetric(0, "ns/op") // of both together
}

type bearer string

func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+string(b))
	return http.DefaultTransport.RoundTrip(r)
}
