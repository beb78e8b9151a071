package jobhost

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/internal/budget"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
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
