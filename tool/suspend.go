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
		if when(args) {
			return instead.call(ctx, c, args)
		}
		return usual(ctx, c, args)
	}
	return t
}

// Suspends reports whether a call with these arguments asks for a job.
func (t Tool) Suspends(args json.RawMessage) bool { return t.suspends != nil && t.suspends(args) }
