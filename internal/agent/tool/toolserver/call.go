package toolserver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/mcpclient"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
)

const (
	methodCall = "tools/call"
	maxSends   = 3 // of a request that is refused for an expired session or token

	// metaRequester is a key of _meta. MCP asks for a prefix in reverse DNS notation.
	metaRequester = "io.github.seat-tenure/requester"
)

// fencedError has the reason why a turn's fence kept a call from being sent.
type fencedError struct{ error }

func (e fencedError) refusal(name string) error {
	return fmt.Errorf("%w: %w", tool.Refuse(name, "it was not sent"), e.error)
}

// request has the server execute a request at most once. This is the only place that sends one again, and it does so
// only after that very request was refused. The errors are a fencedError, and those of package mcpclient.
func (s *server) request(ctx context.Context, method string, params map[string]any) (json.RawMessage, error) {
	for sends := 1; ; sends++ {
		l, err := s.connected(ctx)
		if err != nil {
			return nil, &mcpclient.RefusedError{Err: err}
		}
		result, err := s.send(ctx, l, method, params)
		refused, ok := errors.AsType[*mcpclient.RefusedError](err)
		if !ok {
			return result, err
		}
		if !refused.Retry || sends == maxSends {
			return nil, fmt.Errorf("the server %s did not take the request: %w", s.Name, err)
		}
	}
}

func (s *server) send(ctx context.Context, l *link, method string, params map[string]any) (json.RawMessage, error) {
	if method == methodList { // the caller's start timeout applies
		return l.call(ctx, method, params)
	}
	if parent := tracing.TraceParent(ctx); parent != "" {
		setMeta(params, tracing.Header, parent)
	}
	within := s.within
	if s.URL != "" && method == methodCall { // the server works on when the seat has left, so the caller decides whether to wait
		within = timeLimit
		defer l.hold(ctx)()
	}
	ctx, cancel := within(ctx, s.callTimeout(), "it did not answer")
	defer cancel()
	if method == methodCall { // it may have waited for a slot and a session, and may have to wait for a token
		if _, err := s.endpoint.Tokens.Get(ctx); err != nil {
			return nil, &mcpclient.RefusedError{Err: err}
		}
		if err := tool.Fenced(ctx); err != nil {
			return nil, fencedError{err}
		}
	}
	result, err := l.call(ctx, method, params)
	if errors.Is(err, mcpclient.ErrExited) && !errors.As(err, new(*mcpclient.RefusedError)) {
		advice, _ := l.endProgram(context.WithoutCancel(ctx)) // what is left is ended with the seat
		err = fmt.Errorf("%w during the call, and may have done it%s", err, advice)
	}
	return result, err
}

// setMeta adds a key to the _meta of a request.
func setMeta(params map[string]any, key string, value any) {
	meta, has := params["_meta"].(map[string]any)
	if !has {
		meta = map[string]any{}
		params["_meta"] = meta
	}
	meta[key] = value
}

func (s *server) callTimeout() time.Duration { return cmp.Or(s.Timeout, callFor) }

// call calls the tool that the server knows by this name.
func (s *server) call(ctx context.Context, name string, args json.RawMessage, who events.Requester) (json.RawMessage, error) {
	if len(args) == 0 || string(args) == "null" {
		args = json.RawMessage(`{}`) // many servers refuse null
	}
	params := map[string]any{"name": name, "arguments": args}
	if s.PassRequester {
		setMeta(params, metaRequester, who)
	}
	return s.serve(ctx, name, func() (json.RawMessage, error) { return s.request(ctx, methodCall, params) })
}

// inSlot runs an agent's call in one of the server's slots.
func (s *server) inSlot(ctx context.Context, name string, call func() (json.RawMessage, error)) (json.RawMessage, error) {
	if s.slots != nil {
		if !s.slots.take(ctx) {
			return nil, tool.Refuse(name, "%w, while other calls of the server %s were under way", context.Cause(ctx), s.Name)
		}
		defer s.slots.free()
	}
	return call()
}

// serve runs a request of MCP in a slot, and turns its outcome into that of a tool.
func (s *server) serve(ctx context.Context, name string, call func() (json.RawMessage, error)) (json.RawMessage, error) {
	return s.inSlot(ctx, name, func() (json.RawMessage, error) {
		raw, err := call()
		if err != nil {
			return nil, s.failure(ctx, name, err)
		}

		value, err := s.result(raw)
		if err != nil {
			return nil, &health.Error{Err: err, Status: health.Failed, OfRequest: true}
		}

		return value, nil
	})
}

// failure returns the error of a tool whose request has failed.
func (s *server) failure(ctx context.Context, name string, err error) error {
	if fenced, ok := errors.AsType[fencedError](err); ok {
		return fenced.refusal(name)
	}
	isRefused := errors.As(err, new(*mcpclient.RefusedError))
	if !isRefused && errors.As(err, new(*mcpclient.RPCError)) {
		return &health.Error{Err: s.hidden(err), Status: health.Failed, OfRequest: true}
	}
	if ctx.Err() == nil && unreachable(err) && (isRefused || s.URL != "") { // a program is restarted by the next call
		s.stale.Store(true)
		s.failed()
	}

	cause := err
	switch {
	case isRefused:
		return health.Like(tool.Refuse(name, "%w", s.hidden(err)), cause, health.NotReached)
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case errors.Is(err, mcpclient.ErrExited):
		err = fmt.Errorf("the server %s: %w", s.Name, err)
	default:
		err = fmt.Errorf("the server %s may have done the call, and its answer did not arrive: %w", s.Name, s.hidden(err))
	}

	return health.Like(&tool.UnheardError{Err: err}, cause, health.NoAnswer)
}

// unreachable reports whether an error suggests that no request gets through, as opposed to this one alone.
func unreachable(err error) bool {
	if refused, ok := errors.AsType[*mcpclient.RefusedError](err); ok {
		return refused.Status == 0 || refused.Status == http.StatusUnauthorized
	}
	return err != nil && !errors.As(err, new(*mcpclient.RPCError))
}
