package tool

import (
	"context"
	"encoding/json"
)

// Suspending returns t, except that instead takes the calls for which when is true. Such a call only asks for
// a job: it does not reach outside, is not recorded, and ends the turn unless it is invalid.
func Suspending(t Tool, when func(args json.RawMessage) bool, instead Tool) Tool {
	usual := t.call
	t.suspends = when
	t.call = func(ctx context.Context, c Call, args json.RawMessage) (any, error) {
		if _, suspends := t.Decide(ctx, args); suspends {
			return instead.call(ctx, c, args)
		}
		return usual(ctx, c, args)
	}
	return t
}

// Either returns a tool that passes a call to then if when is true, and else to otherwise.
func Either(when func(args json.RawMessage) bool, then, otherwise Tool) Tool {
	t := otherwise
	t.call = func(ctx context.Context, c Call, args json.RawMessage) (any, error) {
		if when(args) {
			return then.call(ctx, c, args)
		}
		return otherwise.call(ctx, c, args)
	}
	return t
}

// Suspends reports whether a call with these arguments asks for a job.
func (t Tool) Suspends(args json.RawMessage) bool { return t.suspends != nil && t.suspends(args) }

// decided is the context's key for what Decide found about a call of the named tool.
type decided string

// Suspend returns a context in which Decide finds that a call of t asks for a job. t must come from Suspending.
func (t Tool) Suspend(ctx context.Context) context.Context {
	return context.WithValue(ctx, decided(t.Name), true)
}

// Proceed returns a context in which Decide finds that a call of t is made at once.
func (t Tool) Proceed(ctx context.Context) context.Context {
	return context.WithValue(ctx, decided(t.Name), false)
}

// Decide is Suspends for a call that is being made. A revision of the company may change the answer at any time, so
// the returned context keeps the first one for all that handles the call.
func (t Tool) Decide(ctx context.Context, args json.RawMessage) (_ context.Context, suspends bool) {
	if t.suspends == nil {
		return ctx, false
	}
	if suspends, known := ctx.Value(decided(t.Name)).(bool); known {
		return ctx, suspends
	}
	suspends = t.suspends(args)
	return context.WithValue(ctx, decided(t.Name), suspends), suspends
}
