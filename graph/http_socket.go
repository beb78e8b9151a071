package graph

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/99designs/gqlgen/graphql"
	"github.com/coder/websocket"
	"github.com/vektah/gqlparser/v2/ast"
	"github.com/vektah/gqlparser/v2/gqlerror"

	"github.com/seat-tenure/tenure/internal/lib/bodylimit"
)

// protocolSocket is https://github.com/enisdenjo/graphql-ws/blob/master/PROTOCOL.md.
// gqlgen's transport for it lacks the close codes, which tell clients whether
// to reconnect, and loses track of a subscription whose id is used again.
const protocolSocket = "graphql-transport-ws"

// The protocol's reasons for closing a socket.
var (
	closeInvalid      = &websocket.CloseError{Code: 4400, Reason: "Invalid message"}
	closeTooComplex   = &websocket.CloseError{Code: 4400, Reason: "Too many values in one message"}
	closeUnauthorized = &websocket.CloseError{Code: 4401, Reason: "Unauthorized"}
	closeForbidden    = &websocket.CloseError{Code: 4403, Reason: `Forbidden: send a valid token as connectionParams {"Authorization": "Bearer TOKEN"}`}
	closeInitTimeout  = &websocket.CloseError{Code: 4408, Reason: "Connection initialisation timeout"}
	closeIDInUse      = &websocket.CloseError{Code: 4409, Reason: "Subscriber for this id already exists"}
	closeSecondInit   = &websocket.CloseError{Code: 4429, Reason: "Too many initialisation requests"}
	closeFull         = &websocket.CloseError{Code: websocket.StatusTryAgainLater, Reason: "Too many clients; try again later, or another node"}
	closeNormal       = &websocket.CloseError{Code: websocket.StatusNormalClosure, Reason: "terminated"}
)

func isUpgrade(r *http.Request) bool {
	return strings.EqualFold(r.Header.Get("Upgrade"), "websocket") && strings.Contains(r.Header.Get("Sec-WebSocket-Protocol"), protocolSocket)
}

// socket serves subscriptions on a WebSocket. A handshake without any
// credentials is accepted, because the token may follow in connection_init.
func (a *api) socket(w http.ResponseWriter, r *http.Request) {
	if isUpgrade(r) && r.Header.Get("Authorization") == "" && keyShown(r) == "" && len(r.CookiesNamed(cookieName(r))) == 0 {
		a.upgrade(w, r, a.anonymous)
		return
	}
	a.authenticate(func(w http.ResponseWriter, r *http.Request) { a.upgrade(w, r, a.sockets) })(w, r)
}

func (a *api) upgrade(w http.ResponseWriter, r *http.Request, room *quota) {
	if !isUpgrade(r) {
		a.refuse(w, http.StatusBadRequest, badBody("GET is for subscriptions, over a WebSocket with the protocol %s; send queries and mutations with POST", protocolSocket))
		return
	}
	s := &socketConn{api: a, request: r.Clone(r.Context()), who: callerOf(r.Context())}
	var err error
	if s.leave, err = room.enter(r.Context()); err != nil {
		a.fail(w, r, err)
		return
	}
	defer func() { s.leave() }()
	if s.conn, err = websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{protocolSocket}}); err != nil {
		return // Accept has answered
	}
	s.conn.SetReadLimit(small)
	s.serve(r.Context())
}

// socketConn is one WebSocket. Only the goroutine that reads from it changes its plain fields.
type socketConn struct {
	*api
	conn    *websocket.Conn
	request *http.Request // has the credentials, which are checked again for each batch of events
	who     caller        // zero until the client has authenticated
	leave   func()        // frees its place in a quota

	acked   atomic.Bool
	active  sync.Map // id → *context.CancelFunc
	started atomic.Int32
	work    sync.WaitGroup
}

type socketMessage struct {
	Type    string          `json:"type"`
	ID      string          `json:"id,omitempty"`
	Payload json.RawMessage `json:"payload,omitempty"`
}

func (s *socketConn) serve(ctx context.Context) {
	ctx, cancel := untilStopping(ctx)
	defer s.work.Wait()
	defer cancel()
	s.work.Go(func() { s.close(s.keepAlive(ctx)) })
	for {
		// A cancelled read would drop the connection without a close code.
		reading, done := context.WithTimeout(context.WithoutCancel(ctx), 3*pingInterval)
		_, text, err := s.conn.Read(reading)
		done()
		if err != nil {
			return
		}
		if fault := s.handle(ctx, text); fault != nil {
			s.close(fault)
			return
		}
	}
}

// keepAlive pings the client until the socket has to be closed, and returns why.
func (s *socketConn) keepAlive(ctx context.Context) *websocket.CloseError {
	initDue, ping := time.After(headerTimeout), time.Tick(pingInterval)
	for {
		select {
		case <-ctx.Done():
			return closeNormal
		case <-initDue:
			if !s.acked.Load() {
				return closeInitTimeout
			}
		case <-ping:
			if s.acked.Load() && s.who.person && !s.admitsAs(s.request, s.who) { // also if no event comes
				return closeForbidden
			}
			s.write(ctx, socketMessage{Type: "ping"})
		}
	}
}

func (s *socketConn) handle(ctx context.Context, text []byte) *websocket.CloseError {
	var m socketMessage
	if json.Unmarshal(text, &m) != nil {
		return closeInvalid
	}
	if bodylimit.Weight(m.Payload) > bodylimit.Light {
		return closeTooComplex
	}
	switch m.Type {
	case "connection_init":
		return s.init(ctx, m.Payload)
	case "subscribe":
		return s.subscribe(ctx, m)
	case "complete":
		if stop, ok := s.active.LoadAndDelete(m.ID); ok {
			(*stop.(*context.CancelFunc))()
		}
	case "ping":
		s.write(ctx, socketMessage{Type: "pong", Payload: m.Payload})
	case "pong":
	default:
		return closeInvalid
	}
	return nil
}

func (s *socketConn) init(ctx context.Context, payload json.RawMessage) *websocket.CloseError {
	var params map[string]any
	switch {
	case s.acked.Load():
		return closeSecondInit
	case payload != nil && json.Unmarshal(payload, &params) != nil:
		return closeInvalid
	case s.who == caller{}:
		s.request.Header.Set("Authorization", "Bearer "+tokenIn(params))
		who, known := s.identify(s.request)
		if !known {
			return closeForbidden
		}
		leave, err := s.sockets.enter(context.WithValue(ctx, callerKey{}, who))
		if err != nil {
			return closeFull
		}
		s.leave()
		s.who, s.leave = who, leave
	}
	s.acked.Store(true)
	s.write(ctx, socketMessage{Type: "connection_ack"})
	return nil
}

// tokenIn finds the token in connectionParams, for which the protocol names no key.
func tokenIn(params map[string]any) string {
	headers, _ := params["headers"].(map[string]any)
	for _, value := range []any{params["Authorization"], params["authorization"], params["token"], params["authToken"], headers["Authorization"], headers["authorization"]} {
		text, _ := value.(string)
		if words := strings.Fields(text); len(words) == 1 || len(words) == 2 && strings.EqualFold(words[0], "Bearer") {
			return words[len(words)-1]
		}
	}
	return ""
}

func (s *socketConn) subscribe(ctx context.Context, m socketMessage) *websocket.CloseError {
	params, err := decodeParams(m.Payload)
	switch {
	case m.ID == "" || err != nil:
		return closeInvalid
	case !s.acked.Load():
		return closeUnauthorized
	case s.started.Add(1) > maxSubscribers: // refused ones linger while the client does not read
		return closeFull
	}
	ctx = context.WithValue(context.WithValue(ctx, callerKey{}, s.who), admittedKey{}, func() bool { return s.admitsAs(s.request, s.who) })
	running, stop := context.WithCancel(graphql.StartOperationTrace(ctx))
	if _, used := s.active.LoadOrStore(m.ID, &stop); used {
		stop()
		return closeIDInUse
	}
	op, errs := s.exec.CreateOperationContext(running, params)
	if len(errs) == 0 && op.Operation.Operation != ast.Subscription { // POST has the limits and the snapshot for those
		errs = gqlerror.List{coded(badBody("send queries and mutations with POST"))}
	}
	s.work.Go(func() {
		defer s.started.Add(-1)
		defer stop()
		last := socketMessage{Type: "complete", ID: m.ID}
		if len(errs) > 0 {
			last.Type, last.Payload = "error", encoded(s.exec.DispatchError(graphql.WithOperationContext(running, op), errs).Errors)
		} else if why := s.forward(running, m.ID, op); why != nil {
			last.Type, last.Payload = "error", encoded(gqlerror.List{why})
		}
		if s.active.CompareAndDelete(m.ID, &stop) { // else the client has ended it, and may have reused the id
			s.write(running, last)
		}
	})
	return nil
}

// forward sends a subscription's results, and returns the error that ended it, if any.
func (s *socketConn) forward(ctx context.Context, id string, op *graphql.OperationContext) *gqlerror.Error {
	var ended atomic.Pointer[gqlerror.Error]
	err := s.code.guarded(ctx, func() error {
		next, ctx := s.exec.DispatchOperation(context.WithValue(ctx, endedKey{}, ended.Store), op)
		for result := next(ctx); result != nil; result = next(ctx) {
			s.write(ctx, socketMessage{Type: "next", ID: id, Payload: encoded(result)})
		}
		return nil
	})
	if err != nil {
		return s.code.present(ctx, err)
	}
	return ended.Load()
}

// write sends m unless ctx has ended. A client that does not take it in time is disconnected.
func (s *socketConn) write(ctx context.Context, m socketMessage) {
	if ctx.Err() != nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), writeTimeout)
	defer cancel()
	if s.conn.Write(ctx, websocket.MessageText, encoded(m)) != nil {
		s.close(closeNormal)
	}
}

// close closes the socket. Only the first call has an effect.
func (s *socketConn) close(why *websocket.CloseError) { _ = s.conn.Close(why.Code, why.Reason) }
