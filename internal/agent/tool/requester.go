package tool

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/events"
)

// OfServerFor is OfServer for a server that may be told who asked for the work.
func OfServerFor(t Tool, call func(ctx context.Context, who events.Requester, args json.RawMessage) (json.RawMessage, error)) Tool {
	t.call = func(ctx context.Context, c Call, raw json.RawMessage) (any, error) {
		return call(ctx, c.Baggage.Requester, raw)
	}
	return t
}
