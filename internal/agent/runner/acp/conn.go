// Package acp drives an agent over the Agent Client Protocol, version 1. It knows the protocol and the habits of some
// agents. Starting and ending the agent's process is left to the caller.
//
// A Client is used from one goroutine, and calls its Observer from that goroutine only.
//
// An agent's process lives for one turn. Codex keeps a session's first token, and a session's files cannot be stored
// or rolled back under a running agent. With one process for a seat, OpenCode would give the newest token to all its
// sessions, so one customer's turn would call tools as another's.
//
// The protocol expects a person who grants permissions. Here, calls of the seat's tools are allowed, since the
// gateway checks them, and others only if runner.permit lists their kind. A request cannot become a job for a person,
// because the process would have to outlive the turn, and could not follow the seat.
package acp

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	sdk "github.com/coder/acp-go-sdk"
)

// MaxLine is the longest message that an agent may write, in bytes.
const MaxLine = 8 << 20

const (
	maxUnanswered = 64               // requests of an agent that does not read its answers
	cancelTimeout = 10 * time.Second // for a canceled prompt to end, and so to report its usage
	decodeTimeout = 5 * time.Second  // for the last response of an agent that has exited
)

// ErrClosed means that the agent's output ended before it had answered.
var ErrClosed = errors.New("it ended before it had answered")

// Pipes lead to an agent's process.
type Pipes struct {
	Lines <-chan []byte                               // its stdout, closed at the end
	Write func(ctx context.Context, line []byte) bool // to its stdin; false means that ctx ended first
}

// conn lets the SDK match requests with responses. Notifications bypass it, because it closes a connection once 1,024
// of them wait, and loading a session replays the whole history at once.
type conn struct {
	rpc     *sdk.Connection
	lines   <-chan []byte
	feed    *io.PipeWriter
	asks    chan ask
	close   context.CancelFunc
	sending sync.WaitGroup

	unanswered atomic.Int64
}

// ask is a request for permission, on its way from a goroutine of the SDK to the client's.
type ask struct {
	request sdk.RequestPermissionRequest
	answer  chan sdk.RequestPermissionOutcome // has room for one
}

type writerFunc func([]byte) (int, error)

func (f writerFunc) Write(p []byte) (int, error) { return f(p) }

func connect(ctx context.Context, p Pipes) *conn {
	fed, feed := io.Pipe()
	c := &conn{lines: p.Lines, feed: feed, asks: make(chan ask)}
	ctx, c.close = context.WithCancel(ctx)
	c.rpc = sdk.NewConnection(c.handle, writerFunc(func(line []byte) (int, error) {
		if !p.Write(ctx, bytes.Clone(line)) {
			return 0, context.Cause(ctx)
		}
		c.unanswered.Add(-1) // also for our few requests, which loosens the bound a little
		return len(line), nil
	}), fed)
	c.rpc.SetLogger(slog.New(slog.DiscardHandler)) // it would log what the agent writes
	context.AfterFunc(ctx, func() { _ = feed.Close() })
	return c
}

// handle answers the agent's requests. Files and terminals are not offered: an agent uses its own, as its own user.
func (c *conn) handle(ctx context.Context, method string, params json.RawMessage) (any, *sdk.RequestError) {
	if method != sdk.ClientMethodSessionRequestPermission {
		return nil, sdk.NewMethodNotFound(method)
	}
	a := ask{answer: make(chan sdk.RequestPermissionOutcome, 1)}
	if err := json.Unmarshal(params, &a.request); err != nil {
		return nil, sdk.NewInvalidParams(err.Error())
	}
	select {
	case c.asks <- a:
		return sdk.RequestPermissionResponse{Outcome: <-a.answer}, nil
	case <-ctx.Done():
		return nil, sdk.NewRequestCancelled(nil)
	}
}

// Close ends the connection and its goroutines.
func (c *Client) Close() {
	c.conn.close()
	c.conn.sending.Wait()
	<-c.conn.rpc.Done()
}

// call sends a request, and serves the agent until the response. Once stop is closed, it cancels the session's prompt.
// After an error that is not the agent's answer, the client can only be closed.
func call[T any](ctx context.Context, c *Client, method string, params any, stop <-chan struct{}) (zero T, _ error) {
	type response struct {
		value T
		err   error
	}
	done := make(chan response, 1)
	c.conn.sending.Go(func() {
		value, err := sdk.SendRequest[T](c.conn.rpc, ctx, method, params)
		done <- response{value, err}
	})
	lines, responded := c.conn.lines, false
	var late <-chan time.Time
	for {
		select {
		case r := <-done:
			if ctx.Err() != nil {
				return zero, context.Cause(ctx)
			}
			return r.value, agentError(method, r.err)
		case a := <-c.conn.asks:
			a.answer <- c.permit(ctx, a.request)
		case line, more := <-lines:
			if !more && !responded {
				return zero, ErrClosed
			} else if !more {
				lines, late = nil, time.After(decodeTimeout)
				continue
			}
			isResponse, err := c.receive(ctx, line)
			if responded = responded || isResponse; err != nil {
				return zero, err
			}
		case <-stop:
			stop, late = nil, time.After(cancelTimeout)
			note := sdk.CancelNotification{SessionId: c.session}
			c.conn.sending.Go(func() { _ = c.conn.rpc.SendNotification(ctx, sdk.AgentMethodSessionCancel, note) }) // late covers a failure
		case <-late:
			if lines == nil {
				return zero, ErrClosed
			}
			return zero, errors.New("it did not stop when it was told to")
		case <-ctx.Done():
			return zero, context.Cause(ctx)
		}
	}
}

// receive takes in one line of the agent's.
func (c *Client) receive(ctx context.Context, line []byte) (isResponse bool, _ error) {
	var m struct {
		ID     *json.RawMessage `json:"id"`
		Method string           `json:"method"`
		Params json.RawMessage  `json:"params"`
	}
	switch err := json.Unmarshal(line, &m); {
	case err != nil || m.ID == nil && m.Method == "":
		if c.observer.Stray(line) && c.prompting && bytes.Contains(line, []byte(c.session)) {
			c.progress.lost = true
		}
	case m.ID == nil:
		var n sdk.SessionNotification
		if m.Method == sdk.ClientMethodSessionUpdate && json.Unmarshal(m.Params, &n) == nil { // later versions add kinds
			c.update(ctx, n)
		}
	case m.Method != "" && c.conn.unanswered.Add(1) > maxUnanswered:
		return false, fmt.Errorf("it has made over %d requests without reading the answers", maxUnanswered)
	default:
		_, _ = c.conn.feed.Write(append(line, '\n')) // it fails once ctx has ended
		return m.Method == "", nil
	}
	return false, nil
}

// AgentError is the error with which an agent answered a request.
type AgentError struct {
	Method  string
	Code    int
	Message string
}

// authRequired is the protocol's code for a missing login.
const authRequired = -32000

func (e *AgentError) Error() string {
	text := fmt.Sprintf("%s: %s (%d)", e.Method, e.Message, e.Code)
	if e.Code == authRequired {
		text += "; give it its key in the role's env, or log it in as the user that runs it"
	}
	return text
}

func agentError(method string, err error) error {
	e, is := errors.AsType[*sdk.RequestError](err)
	if !is {
		return err
	}
	message := e.Message
	if len(e.Data) > 2 && string(e.Data) != "null" { // many say only "Internal error", and the cause here
		message += " " + string(e.Data)
	}
	return &AgentError{method, e.Code, message}
}
