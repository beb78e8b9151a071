// Package mcptest provides MCP servers over HTTP that misbehave on demand. They may be used from several goroutines.
package mcptest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
)

// Request is an HTTP request to a Server, with its JSON-RPC message and the means to answer it.
type Request struct {
	ID     json.RawMessage
	Method string
	Params struct {
		Name, Cursor, URI string
		RequestID         json.RawMessage
		Arguments         json.RawMessage
		Meta              map[string]any `json:"_meta"`
	}
	HTTP *http.Request
	W    http.ResponseWriter
}

// Response returns the response to the request with this result.
func (r *Request) Response(result string) string {
	return fmt.Sprintf(`{"jsonrpc":"2.0","id":%s,"result":%s}`, r.ID, result)
}

// Reply answers with a result.
func (r *Request) Reply(result string) {
	r.W.Header().Set("Content-Type", "application/json")
	fmt.Fprint(r.W, r.Response(result))
}

// Stream sends a piece of an event stream.
func (r *Request) Stream(events string) {
	r.W.Header().Set("Content-Type", "text/event-stream")
	fmt.Fprint(r.W, events)
	_ = http.NewResponseController(r.W).Flush()
}

// Text returns the result of a tool that says text.
func Text(text string) string { return fmt.Sprintf(`{"content":[{"type":"text","text":%q}]}`, text) }

// Tools returns the result of tools/list for tools with these names.
func Tools(names ...string) string {
	tools := make([]string, len(names))
	for i, name := range names {
		tools[i] = fmt.Sprintf(`{"name":%q,"inputSchema":{"type":"object"}}`, name)
	}
	return `{"tools":[` + strings.Join(tools, ",") + `]}`
}

// Handlers answer requests by their JSON-RPC method, or "GET". By default a server has the tool pay, which says "paid".
type Handlers map[string]func(*Request)

// Server keeps sessions, and leaves the rest to its handlers.
type Server struct {
	*httptest.Server
	handlers Handlers

	mu       sync.Mutex
	sessions map[string]bool
	opened   int
	unknown  int // the status for a session that it does not know
}

// New starts a server that ends with the test.
func New(tb testing.TB, handlers Handlers) *Server {
	s := &Server{handlers: handlers, sessions: map[string]bool{}, unknown: http.StatusNotFound}
	s.Server = httptest.NewServer(s)
	tb.Cleanup(s.Close)
	return s
}

// Restart forgets all sessions, and answers their requests with this status.
func (s *Server) Restart(status int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.sessions)
	s.unknown = status
}

// Sessions returns how many sessions are open, and how many there have been.
func (s *Server) Sessions() (open, total int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.sessions), s.opened
}

func (s *Server) ServeHTTP(w http.ResponseWriter, hr *http.Request) {
	r := &Request{Method: hr.Method, HTTP: hr, W: w}
	_ = json.NewDecoder(hr.Body).Decode(r) // only a POST has a message
	switch {
	case !s.admit(r):
	case s.handlers[r.Method] != nil:
		s.handlers[r.Method](r)
	case r.Method == "initialize":
		r.Reply(`{"protocolVersion":"2025-11-25","capabilities":{"tools":{}}}`)
	case r.Method == "tools/list":
		r.Reply(Tools("pay"))
	case r.Method == "tools/call":
		r.Reply(Text("paid"))
	case r.ID != nil:
		r.Reply(`{}`)
	default:
		w.WriteHeader(http.StatusAccepted)
	}
}

func (s *Server) admit(r *Request) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch id := r.HTTP.Header.Get("Mcp-Session-Id"); {
	case r.Method == "initialize":
		s.opened++
		s.sessions[fmt.Sprint(s.opened)] = true
		r.W.Header().Set("Mcp-Session-Id", fmt.Sprint(s.opened))
	case !s.sessions[id]:
		http.Error(r.W, `{"jsonrpc":"2.0","id":"server-error","error":{"code":-32600,"message":"no such session"}}`, s.unknown)
		return false
	case r.Method == http.MethodDelete:
		delete(s.sessions, id)
	}
	return true
}
