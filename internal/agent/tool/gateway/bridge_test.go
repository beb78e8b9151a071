package gateway_test

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/gateway"
)

// TestBridge: a client that can only start a program has the tools of its turn, and hears why once that is over.
func TestBridge(t *testing.T) {
	t.Parallel()
	g := serve(t)
	count := tool.New("count", "Counts.", false, func(context.Context, tool.Call, struct{}) (any, error) { return nil, nil })
	session := g.Open(t.Context(), []tool.Tool{count}, func(context.Context, string, string, json.RawMessage) (json.RawMessage, error) {
		return json.RawMessage(`12`), nil
	})
	defer session.Close()
	in, fromClient := io.Pipe()
	toClient, out := io.Pipe()
	ended := make(chan error, 1)
	go func() { ended <- gateway.Bridge(t.Context(), in, out, g.URL(), session.Token); out.Close() }()
	client, err := mcp.NewClient(&mcp.Implementation{Name: "agent", Version: "1"}, nil).Connect(t.Context(), &mcp.IOTransport{Reader: toClient, Writer: fromClient}, nil)
	if err != nil {
		t.Fatal(err)
	}
	if tools, err := client.ListTools(t.Context(), nil); err != nil || len(tools.Tools) != 1 {
		t.Errorf("it finds %v, %v", tools, err)
	}
	result, err := client.CallTool(t.Context(), &mcp.CallToolParams{Name: "count", Arguments: map[string]any{}})
	if err != nil || result.Content[0].(*mcp.TextContent).Text != "12" {
		t.Errorf("it reads %v, %v", result, err)
	}
	session.Close()
	if _, err := client.CallTool(t.Context(), &mcp.CallToolParams{Name: "count", Arguments: map[string]any{}}); err == nil || !strings.Contains(err.Error(), "the turn is over") {
		t.Errorf("after the turn: %v", err)
	}
	_ = client.Close()
	fromClient.Close()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// TestBridgeThatIsCutOff: a client reads the same error, however the node ended.
func TestBridgeThatIsCutOff(t *testing.T) {
	t.Parallel()
	gone := httptest.NewServer(nil)
	gone.Close()
	aborts := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }))
	defer aborts.Close()
	begins := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_ = http.NewResponseController(w).Flush()
		panic(http.ErrAbortHandler)
	}))
	defer begins.Close()
	for _, at := range []*httptest.Server{gone, aborts, begins} {
		var out strings.Builder
		if err := gateway.Bridge(t.Context(), strings.NewReader(`{"jsonrpc":"2.0","id":7,"method":"tools/call"}`), &out, at.URL, "token"); err != nil {
			t.Error(err)
		}
		if want := `{"error":{"code":-32000,"message":"the node ended the connection: this turn is over, stop; what was under way may have been done"},"id":7,"jsonrpc":"2.0"}` + "\n"; out.String() != want {
			t.Errorf("it reads %s, want %s", &out, want)
		}
	}
}
