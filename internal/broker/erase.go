package broker

import (
	"context"

	"github.com/seat-tenure/tenure/internal/broker/follow"
	"github.com/seat-tenure/tenure/internal/broker/prune"
)

// EraseAll removes the messages under a filter, oldest first, has their bytes overwritten, and returns their number.
func EraseAll(ctx context.Context, stream Stream, filter string) (erased int, _ error) {
	return prune.Erase(ctx, stream, filter, follow.End)
}
