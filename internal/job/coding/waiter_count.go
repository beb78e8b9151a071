package coding

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// charge stores what a poll has read from the launch's model proxy, so that it outlasts both the host and this node. If that
// fails, the next poll tries again.
func (w *Waiter) charge(ctx context.Context, x *watch, usage json.RawMessage) {
	ctx, cancel := context.WithTimeout(ctx, w.Interval()) // the next poll keeps the sandbox alive
	defer cancel()

	chargeCount(ctx, w.Counted, x.ref, usage, &x.charged)
}

// chargeCount charges the count of a launch's model proxy, unless it has settled nothing beyond charged, which it keeps up to date.
func chargeCount(ctx context.Context, charge sandbox.Charge, ref sandbox.Ref, usage json.RawMessage, charged *events.Usage) {
	var count budget.Count
	if ref.Spec.Model == nil || json.Unmarshal(usage, &count) != nil || count.Settled == *charged {
		return
	}

	if charge(ctx, ref, count) == nil {
		*charged = count.Settled
	}
}

// reportStated tells the seat what the command of a lost launch had written to its usage file. A quick retry does not wait for the
// waiter's report, and a holder that has taken over from the launch's host has never read those figures.
func (w *Waiter) reportStated(ctx context.Context, x *watch) {
	if !statesUsage(&x.ref.Spec) || len(x.status.Usage) == 0 {
		return
	}

	report := x.ref.Report(sandbox.EventLost, sandbox.Status{Usage: x.status.Usage})
	if _, err := w.Send(ctx, report.Mail(x.ref.Seat)); err != nil {
		w.Log.Warn("sandbox_waiter_failed", "seat", x.ref.Seat, "job", x.ref.Job, "err", err)
	}
}
