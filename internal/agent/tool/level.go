package tool

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/events/level"
)

// Leveled returns t with a check before each call that the fleet has the tool's feature level. Tools of MCP
// servers need none.
func Leveled(t Tool, require func(ctx context.Context, needs int, what string) error) Tool {
	needs, call := level.Of(level.Tool, t.Name), t.call
	if needs == level.Base || t.Server() != "" {
		return t
	}
	t.call = func(ctx context.Context, c Call, raw json.RawMessage) (any, error) {
		if err := require(ctx, needs, "the tool "+t.Name); err != nil {
			return nil, err
		}
		return call(ctx, c, raw)
	}
	return t
}
