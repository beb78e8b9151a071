// Package gateway gives agents such as Claude Code the tools of their seat, as an MCP server on this
// machine. Each turn has its own token, which ends with the turn. After that the agent can call nothing.
// It also takes the requests of programs that ask their model through the node.
//
// A Gateway may be used from several goroutines.
package gateway

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/modelcontextprotocol/go-sdk/mcp"

	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// Limits of the endpoint.
const (
	headerFor = 10 * time.Second
	maxCalls  = 8  // of one turn at once; more wait
	maxAsked  = 32 // requests of one turn at once, with those that wait; Bridge sends half as many
	endsFor   = 5 * time.Second
)

// Gateway is the endpoint of a node.
type Gateway struct {
	listener net.Listener
	early    time.Duration // see answerLate

	mu    sync.Mutex
	turns map[[sha256.Size]byte]*Session // by the token's hash; guarded by mu

	models sync.Map // *ModelRoute, by the token's hash
}

// New returns the gateway that listens there.
func New(l net.Listener) *Gateway {
	return &Gateway{listener: l, early: earlyAfter, turns: map[[sha256.Size]byte]*Session{}}
}

// URL is where agents find it.
func (g *Gateway) URL() string { return "http://" + g.Addr() + "/mcp" }

// Addr is the HOST:PORT of URL.
func (g *Gateway) Addr() string { return g.listener.Addr().String() }

// Serve answers agents until ctx ends.
func (g *Gateway) Serve(ctx context.Context) error {
	mux := http.NewServeMux()
	mux.Handle("/mcp", g.admitted(g.calling(mcp.NewStreamableHTTPHandler(
		func(r *http.Request) *mcp.Server { return r.Context().Value(inTurn{}).(*Session).server },
		&mcp.StreamableHTTPOptions{Stateless: true},
	))))
	mux.HandleFunc("/v1/", g.serveModel)
	mux.HandleFunc("/messages", g.serveModel)
	server := &http.Server{Handler: mux, ReadHeaderTimeout: headerFor, BaseContext: func(net.Listener) context.Context { return context.WithoutCancel(ctx) }}
	var closing sync.WaitGroup
	defer closing.Wait()
	stop := context.AfterFunc(ctx, func() {
		closing.Go(func() {
			ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), endsFor)
			defer cancel()
			if server.Shutdown(ending) != nil {
				_ = server.Close()
			}
		})
	})
	defer stop()
	if err := server.Serve(g.listener); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// admitted refuses every request that does not carry the token of a turn under way.
func (g *Gateway) admitted(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		t := g.turnOf(r)
		if t == nil {
			http.Error(w, "no turn has this token, or the turn is over: stop", http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), inTurn{}, t)))
	})
}

// inTurn is the key of a request's turn.
type inTurn struct{}

// turnOf returns the turn whose token the request carries, nil if there is none.
func (g *Gateway) turnOf(r *http.Request) *Session {
	token, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.turns[sha256.Sum256([]byte(token))]
}

// CallFunc does one call of a tool. The error's text is shown to the agent. id is the agent's own name for
// the call, "" if it gives none.
type CallFunc func(ctx context.Context, id, name string, args json.RawMessage) (json.RawMessage, error)

// Session gives the agent of one turn its tools.
type Session struct {
	Token string

	gateway *Gateway
	server  *mcp.Server // answers all but calls
	tools   []tool.Tool
	do      CallFunc
	ctx     context.Context // of the calls
	end     context.CancelFunc
	slots   chan struct{} // of the calls under way
	asked   chan struct{} // of the requests, which take memory also while they wait
	weight  atomic.Int64  // of the requests under way that are not light
	calls   inFlight

	mu      sync.Mutex // guards what follows, and that running grows only while the turn is open
	over    bool
	listed  bool
	made    map[[sha256.Size]byte]bool // hashed names of outside calls, which outlive their answers
	links   map[string]string          // the server that linked to a resource, by URI
	answers []*answer                  // of the newest calls that have a name
	running sync.WaitGroup             // calls; an agent can hold a request open for as long as it lives
}

// Open lets an agent use these tools, until the turn is closed or ctx ends.
func (g *Gateway) Open(ctx context.Context, tools []tool.Tool, call CallFunc) *Session {
	t := &Session{Token: rand.Text(), gateway: g, tools: tools, do: call, slots: make(chan struct{}, maxCalls), asked: make(chan struct{}, maxAsked)}
	t.ctx, t.end = context.WithCancel(ctx)
	t.made, t.links = map[[sha256.Size]byte]bool{}, map[string]string{}
	capabilities := &mcp.ServerCapabilities{Tools: &mcp.ToolCapabilities{}}
	if len(t.readers()) > 0 {
		capabilities.Resources = &mcp.ResourceCapabilities{}
	}
	t.server = mcp.NewServer(&mcp.Implementation{Name: "seat", Version: "1"}, &mcp.ServerOptions{Capabilities: capabilities, Instructions: tool.Instructions(tools)})
	for _, one := range tools {
		if one.Resources { // MCP has methods for that
			continue
		}
		hints := &mcp.ToolAnnotations{OpenWorldHint: &one.Outside}
		if one.Hints != nil {
			hints = &mcp.ToolAnnotations{}
			_ = json.Unmarshal(one.Hints, hints) // it was encoded from the same type
		}
		t.server.AddTool(&mcp.Tool{Name: one.Name, Title: one.Title, Description: one.Does, InputSchema: one.Args, Annotations: hints}, func(context.Context, *mcp.CallToolRequest) (*mcp.CallToolResult, error) {
			return nil, errors.New("send one call in each request")
		})
	}
	t.server.AddReceivingMiddleware(t.resources, func(next mcp.MethodHandler) mcp.MethodHandler {
		return func(ctx context.Context, method string, r mcp.Request) (mcp.Result, error) {
			if method == "tools/list" {
				t.mu.Lock()
				t.listed = true
				t.mu.Unlock()
			}
			return next(ctx, method, r)
		}
	})
	g.mu.Lock()
	defer g.mu.Unlock()
	g.turns[sha256.Sum256([]byte(t.Token))] = t
	return t
}

// enter says whether a call may begin. After a call that ended the turn, none may, also if the turn is not
// closed yet.
func (t *Session) enter() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.over || t.ctx.Err() != nil {
		return false
	}
	t.running.Add(1)
	return true
}

// Listed says whether the agent has asked which tools there are. If it has not, it did not start properly.
func (t *Session) Listed() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.listed
}

// Close ends the token, and waits until no call is under way. It may be called again.
func (t *Session) Close() {
	t.mu.Lock()
	t.over = true
	t.mu.Unlock()
	t.gateway.mu.Lock()
	delete(t.gateway.turns, sha256.Sum256([]byte(t.Token)))
	t.gateway.mu.Unlock()
	t.end()
	t.running.Wait()
}
