package broker

import (
	"context"
	"errors"

	"github.com/seat-tenure/tenure/events"
)

// EraseAll removes the messages under a filter, oldest first, has their bytes overwritten, and returns their number.
func EraseAll(ctx context.Context, stream Stream, filter string) (erased int, _ error) {
	for from := uint64(1); ; erased++ {
		msg, err := stream.Next(ctx, filter, from)
		if errors.Is(err, events.ErrNotFound) {
			return erased, nil
		}
		if err == nil {
			err = stream.Erase(ctx, msg.Seq)
		}
		if err != nil && !errors.Is(err, events.ErrNotFound) {
			return erased, err
		}
		from = msg.Seq + 1
	}
}
