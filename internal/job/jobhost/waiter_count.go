package jobhost

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/internal/budget"
)

// charge stores what a poll has read from the launch's model proxy, so that it outlasts both the host and this node. If that
// fails, the next poll tries again.
func (w *Waiter) charge(ctx context.Context, x *watch, usage json.RawMessage) {
	var count budget.Count
	if x.ref.Spec.Model == nil || json.Unmarshal(usage, &count) != nil || count.Settled == x.charged {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, w.Interval()) // the next poll keeps the sandbox alive
	defer cancel()
	if w.Counted(ctx, x.ref, count) == nil {
		x.charged = count.Settled
	}
}
