package toolserver_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient"
)

const routedSchema = `{"type":"object","properties":{"region":{"type":"string","x-mcp-header":"Region"},
	"at":{"type":"object","properties":{"shelf":{"type":"integer","x-mcp-header":"Shelf"},"cold":{"type":"boolean","x-mcp-header":"Cold"}}}}}`

// sdkServer is the SDK's server, held to one revision. Its tool echo answers with its arguments and the trace.
func sdkServer(revision string) http.Handler {
	s := mcp.NewServer(&mcp.Implementation{Name: "shop", Version: "1"}, &mcp.ServerOptions{Instructions: "Be kind.", SupportedProtocolVersions: []string{revision}})
	s.AddTool(&mcp.Tool{Name: "echo", InputSchema: json.RawMessage(routedSchema)}, func(_ context.Context, r *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
		return &mcp.CallToolResult{Content: []mcp.Content{&mcp.TextContent{Text: fmt.Sprint(string(r.Params.Arguments), r.Params.Meta["traceparent"])}}}, nil
	})
	s.AddTool(&mcp.Tool{Name: "confirm", InputSchema: json.RawMessage(`{"type":"object"}`)}, func(context.Context, *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
		return &mcp.CallToolResult{InputRequests: mcp.InputRequestMap{"sure": &mcp.ElicitParams{Message: "Sure?"}}}, nil
	})
	s.AddResource(&mcp.Resource{Name: "hours", URI: "shop://hours"}, func(context.Context, *mcp.ReadResourceRequest) (*mcp.ReadResourceResult, error) {
		return &mcp.ReadResourceResult{Contents: []*mcp.ResourceContents{{URI: "shop://hours", Text: "9 to 5"}}}, nil
	})
	return mcp.NewStreamableHTTPHandler(func(*http.Request) *mcp.Server { return s }, &mcp.StreamableHTTPOptions{Stateless: true})
}

func connectTo(t *testing.T, h http.Handler) (*mcpclient.Session, error) {
	server := httptest.NewServer(h)
	t.Cleanup(server.Close)
	s, err := mcpclient.Endpoint{URL: server.URL}.Connect(t.Context(), func() {})
	if err == nil {
		t.Cleanup(func() { s.Close(t.Context()) })
	}
	return s, err
}

func TestSessionlessServer(t *testing.T) {
	t.Parallel()
	var rolledBack atomic.Bool
	newer, older := sdkServer("2026-07-28"), sdkServer("2025-11-25")
	s, err := connectTo(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		map[bool]http.Handler{false: newer, true: older}[rolledBack.Load()].ServeHTTP(w, r)
	}))
	if err != nil || !s.Info.Sessionless() || s.Info.Instructions != "Be kind." || s.Info.Capabilities.Resources == nil {
		t.Fatalf("got %+v, %v", s, err)
	}
	var schema any
	if err := json.Unmarshal([]byte(routedSchema), &schema); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ method, params, want string }{
		{"tools/list", `null`, `"echo"`},
		{"tools/call", `{"name":"echo","arguments":{"id":1234567890123456789},"_meta":{"traceparent":"00-1"}}`, `1234567890123456789}00-1`},
		{"tools/call", `{"name":"echo","arguments":{"region":"eu","at":{"shelf":7,"cold":true}}}`, `shelf`},
		{"tools/call", `{"name":"echo","arguments":{"region":" Zürich\n"}}`, `Zürich`},
		{"resources/read", `{"uri":"shop://hours"}`, `9 to 5`},
		{"tools/call", `{"name":"confirm"}`, `answered 0: the server has not completed`},
		{"tools/call", `{"name":"nothing"}`, `answered -32602`},
		{"shelves/list", `{}`, `answered -32601`},
	} {
		result, err := s.Call(mcpclient.WithSchema(t.Context(), schema), c.method, json.RawMessage(c.params))
		if answer, ok := errors.AsType[*mcpclient.RPCError](err); ok {
			result = fmt.Appendf(nil, "answered %d: %v", answer.Code, answer)
		}
		if !strings.Contains(string(result), c.want) || s.Lost() {
			t.Errorf("%s %s: got %s, %v; want %s", c.method, c.params, result, err, c.want)
		}
	}
	rolledBack.Store(true)
	_, err = s.Call(t.Context(), "tools/call", map[string]any{"name": "echo"})
	if refused, ok := errors.AsType[*mcpclient.RefusedError](err); !ok || !refused.Retry || !s.Lost() {
		t.Errorf("after a rollback: got %v, want a refusal that a new session mends", err)
	}
}

// TestRefusedHandshake: the error names the revisions if they are the cause, and is otherwise that of the handshake.
func TestRefusedHandshake(t *testing.T) {
	t.Parallel()
	for discovered, want := range map[string]string{
		`"result":{"supportedVersions":["2031-01-01"]}`:   `not speak MCP revision 2026-07-28 either, but "2031-01-01"`,
		`"error":{"code":-32022,"message":"Unsupported"}`: "neither MCP revision 2025-11-25 nor 2026-07-28",
		`"error":{"code":-32601,"message":"What?"}`:       "No licence",
		`"result":{}`: "No licence",
	} {
		_, err := connectTo(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			var m struct {
				ID     int
				Method string
			}
			json.NewDecoder(r.Body).Decode(&m)
			answer := discovered
			if m.Method == "initialize" {
				answer = `"error":{"code":1,"message":"No licence"}`
			}
			w.Header().Set("Content-Type", "application/json")
			if strings.HasPrefix(answer, `"error"`) {
				w.WriteHeader(http.StatusBadRequest)
			}
			fmt.Fprintf(w, `{"jsonrpc":"2.0","id":%d,%s}`, m.ID, answer)
		}))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", discovered, err, want)
		}
	}
}
