package graph

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	"github.com/99designs/gqlgen/graphql"
	"github.com/vektah/gqlparser/v2/gqlerror"
)

// mediaStream is that of server-sent events, which pass where WebSockets do not, and which curl
// shows. The events are those of https://github.com/enisdenjo/graphql-sse/blob/master/PROTOCOL.md
// in its mode of one connection for each subscription.
const mediaStream = "text/event-stream"

// stream answers a subscription with server-sent events. gqlgen's own transport would wait for slow
// clients for ever, and loses the error that ends a subscription.
func (a *api) stream(w http.ResponseWriter, r *http.Request, op *graphql.OperationContext) {
	ctx, leave := a.takePlace(r.Context(), w, r, a.sockets)
	if leave == nil {
		return
	}
	defer leave()
	ctx, cancel := context.WithCancel(ctx)
	var ended atomic.Pointer[gqlerror.Error]
	ctx = context.WithValue(graphql.StartOperationTrace(ctx), endedKey{}, ended.Store)
	next, ctx := a.exec.DispatchOperation(ctx, op)
	answers := make(chan []byte)
	go func() {
		defer close(answers)
		if err := a.code.guarded(ctx, func() error { return pass(ctx, next, answers) }); err != nil {
			ended.Store(a.code.present(ctx, err))
		}
	}()
	out := sender{patient{w, http.NewResponseController(w)}}
	defer func() {
		cancel()
		for range answers { // until the subscription has ended
		}
	}()
	w.Header().Set("Content-Type", mediaStream)
	w.Header().Set("X-Accel-Buffering", "no") // a proxy is to pass on each event at once
	if out.send(":\n\n") != nil {
		return
	}
	quiet := time.NewTicker(pingInterval)
	defer quiet.Stop()
	for {
		select {
		case answer, more := <-answers:
			switch {
			case !more && errors.Is(context.Cause(ctx), errStopping):
				return
			case !more:
				a.finish(out, ended.Load())
				return
			case out.next(answer) != nil:
				return // the client has left, or does not read
			}
			quiet.Reset(pingInterval)
		case <-quiet.C:
			if out.send(": ping\n\n") != nil {
				return
			}
		}
	}
}

// pass hands on the answers until there are no more, or until ctx ends.
func pass(ctx context.Context, next graphql.ResponseHandler, answers chan<- []byte) error {
	for answer := next(ctx); answer != nil; answer = next(ctx) {
		select {
		case answers <- encoded(answer): // the next one is written over it
		case <-ctx.Done():
			return nil
		}
	}
	return nil
}

// finish says that the subscription has ended, and why if it could not go on.
func (a *api) finish(out sender, why *gqlerror.Error) {
	if why != nil && out.next(encoded(&graphql.Response{Errors: gqlerror.List{why}})) != nil {
		return
	}
	_ = out.send(eventComplete) // a client that has left does not need it
}

type endedKey struct{}

// endedBy hands the error that ends a subscription to its transport.
func endedBy(ctx context.Context, err *gqlerror.Error) {
	ctx.Value(endedKey{}).(func(*gqlerror.Error))(err)
}

const (
	eventNext     = "event: next\ndata: "
	eventComplete = "event: complete\ndata:\n\n"
)

// framed returns the body that carries a single result in a media type.
func framed(media string, result []byte) []byte {
	if media != mediaStream {
		return result
	}
	return slices.Concat([]byte(eventNext), result, []byte("\n"+eventComplete))
}

// sender sends server-sent events, each at once.
type sender struct{ patient }

// next sends an answer, which ends its line.
func (s sender) next(answer []byte) error {
	return s.send(eventNext + string(answer) + "\n")
}

func (s sender) send(text string) error {
	if _, err := s.Write([]byte(text)); err != nil {
		return err
	}
	return s.conn.Flush()
}
