// Package mcpclient sends requests to an MCP server, each at most once, and reports what became of each.
// That is one of:
//
//   - a result, or an *RPCError: the server answered;
//   - a *RefusedError: this very request is known not to have been executed;
//   - any other error: it may have been.
//
// One request's failure never decides another's outcome, and JSON is passed on undecoded. The client of the MCP SDK
// gives neither guarantee. A Session may be used from several goroutines.
//
// That client fails a whole session when one request gets an HTTP error, so a payment under way would look as if it
// had never arrived. It also repeats some calls, and decodes numbers as floats. A wrapper would have to read every
// response before the SDK does, which is most of a client. A session for each call would lose the state that
// servers keep.
//
// A request counts as refused only if it was never handed over, no byte of its body was read, or it got a 4xx
// status that proxies do not send after forwarding. Redirects with 307 and 308 are followed, because they say that
// the request was not handled.
package mcpclient

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"
)

const (
	// MaxMessage is the size of the largest message that is read, in bytes.
	MaxMessage = 8 << 20

	protocolVersion = "2025-11-25"    // the newest that begins with a handshake, which most servers know
	discoverTimeout = 5 * time.Second // older servers may ignore that request, and why they refused matters more
	notifyTimeout   = 2 * time.Second
	maxNotifying    = 2 * maxCalls // one-way messages in flight; more are dropped
	maxCalls        = 256          // that a seat has under way on a server
)

var clientInfo = map[string]string{"name": "tenure", "version": "1"}

// transport carries the messages of one session.
type transport interface {
	// roundTrip sends a request and waits for the response with its id.
	roundTrip(ctx context.Context, request message) (message, error)
	// send sends a message that has no response.
	send(ctx context.Context, m message) error
	close(ctx context.Context)
}

// Info is what a server says about itself in the handshake.
type Info struct {
	ProtocolVersion string
	Instructions    string
	Capabilities    struct {
		Tools     *struct{ ListChanged bool }
		Resources *struct{}
	}
}

// Session is an initialized connection to a server.
type Session struct {
	Info Info

	transport    transport
	toolsChanged func()
	lastID       atomic.Int64
	lost         atomic.Bool
	sessionless  atomic.Bool // the handshake was refused

	mu        sync.Mutex // orders the start of one-way messages with Close
	closed    bool
	notifying errgroup.Group
}

func newSession(toolsChanged func()) *Session {
	s := &Session{toolsChanged: toolsChanged}
	s.notifying.SetLimit(maxNotifying)
	return s
}

// initialize performs the handshake, and closes the session if that fails.
func (s *Session) initialize(ctx context.Context) (*Session, error) {
	result, err := s.Call(ctx, methodInitialize, map[string]any{
		"protocolVersion": protocolVersion,
		"capabilities":    struct{}{},
		"clientInfo":      clientInfo,
	})
	if err == nil && (json.Unmarshal(result, &s.Info) != nil || s.Info.ProtocolVersion == "") {
		err = errors.New("its reply to initialize is not that of an MCP server")
	}
	if err == nil {
		err = s.transport.send(ctx, message{Method: "notifications/initialized", Params: struct{}{}})
	}
	if handshakeRefused(err) {
		err = s.discover(ctx, err)
	}
	if err != nil {
		s.Close(ctx)
		return nil, err
	}
	return s, nil
}

// Call sends a request and returns its result. If ctx ends first, the server is asked to cancel the request.
func (s *Session) Call(ctx context.Context, method string, params any) (json.RawMessage, error) {
	if ctx.Err() != nil {
		return nil, &RefusedError{Err: context.Cause(ctx)}
	}
	request, err := s.request(method, params)
	if err != nil {
		return nil, &RefusedError{Err: err}
	}
	response, err := s.transport.roundTrip(ctx, request)
	switch {
	case err == nil && response.Error != nil:
		return nil, response.Error
	case err == nil && s.sessionless.Load():
		return complete(response.Result)
	case err == nil:
		return response.Result, nil
	case ctx.Err() == nil || errors.As(err, new(*RefusedError)):
		return nil, err
	case method != methodInitialize: // which the protocol forbids to cancel
		s.notify(ctx, message{Method: "notifications/cancelled", Params: map[string]any{"requestId": request.ID}})
	}
	return nil, context.Cause(ctx)
}

func (s *Session) request(method string, params any) (m message, err error) {
	if s.sessionless.Load() {
		params, err = withMeta(params)
	}
	return message{ID: fmt.Append(nil, s.lastID.Add(1)), Method: method, Params: params}, err
}

// Responds reports whether the server answers a request before ctx ends, if only to refuse it.
func (s *Session) Responds(ctx context.Context) bool {
	_, err := s.Call(ctx, methodProbe, struct{}{})
	return err == nil || ctx.Err() == nil
}

// Lost reports whether the server has exited or forgotten the session. Further requests need a new one.
func (s *Session) Lost() bool { return s.lost.Load() }

// handle reacts to a request or notification from the server.
func (s *Session) handle(ctx context.Context, m message) {
	switch {
	case m.Method == "notifications/tools/list_changed":
		s.toolsChanged()
	case m.Method == "" || m.ID == nil:
	case m.Method == "ping":
		s.notify(ctx, message{ID: m.ID, Result: json.RawMessage(`{}`)})
	default:
		s.notify(ctx, message{ID: m.ID, Error: &RPCError{Code: CodeMethodNotFound, Message: "the client does not support this method"}})
	}
}

// notify sends a one-way message in the background, so that a server that has stopped reading delays nobody.
func (s *Session) notify(ctx context.Context, m message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return
	}
	s.notifying.TryGo(func() error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), notifyTimeout)
		defer cancel()
		return s.transport.send(ctx, m)
	})
}

// Close ends the session. HTTP requests in flight keep waiting for their own responses.
func (s *Session) Close(ctx context.Context) {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	_ = s.notifying.Wait() // best effort
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), notifyTimeout)
	defer cancel()
	s.transport.close(ctx)
}
