package node

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// A start repeats for insistFor a step that the broker does not answer. A broker is silent while it
// elects a leader or a whole fleet starts; a node that gave up then would have to be started again
// by hand.
const (
	insistFor  = 45 * time.Second
	insistEach = 200 * time.Millisecond
)

// insist repeats a step of the start until the broker answers it. The step must be
// idempotent: a try that was not answered may have done its work.
func insist(ctx context.Context, step func(context.Context) error) error {
	over := time.After(insistFor)
	for {
		err := step(ctx)
		if !errors.Is(err, events.ErrUnavailable) && !errors.Is(err, events.ErrUnknown) {
			return err
		}
		select {
		case <-time.After(insistEach):
		case <-over:
			return fmt.Errorf("tried for %v: %w; see whether the broker is well, then start the node again", insistFor, err)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
