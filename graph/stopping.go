package graph

import (
	"context"
	"errors"
	"net/http"
)

// errStopping is why requests that wait end when the node stops.
var errStopping = errors.New("this node stops")

type stoppingKey struct{}

// withStopping puts into requests' contexts that the node is about to stop:
// stop is done then. Requests that do not wait go on until they are answered.
func withStopping(ctx, stop context.Context) context.Context {
	return context.WithValue(ctx, stoppingKey{}, stop)
}

// takePlace takes one of the places of q for a request that lasts, and returns its context, which ends when the node
// stops. If there is no place, it answers the request, and leave is nil.
func (a *api) takePlace(ctx context.Context, w http.ResponseWriter, r *http.Request, q *quota) (_ context.Context, leave func()) {
	release, err := q.enter(ctx)
	if err != nil {
		a.fail(w, r, err)
		return nil, nil
	}

	ctx, cancel := untilStopping(ctx)

	return ctx, func() {
		cancel()
		release()
	}
}

// untilStopping is ctx, ended with errStopping when the node stops.
func untilStopping(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop, served := ctx.Value(stoppingKey{}).(context.Context)
	if !served {
		return ctx, func() { cancel(nil) }
	}
	unhook := context.AfterFunc(stop, func() { cancel(errStopping) })
	return ctx, func() {
		unhook()
		cancel(nil)
	}
}
