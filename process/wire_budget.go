package process

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/turn"
)

// wireBudget has the worker's attempts and the jobs' launches counted and capped.
func (n *Node) wireBudget(worker *turn.Worker) {
	n.meter.Snapshot = n.usageSnapshot
	worker.Meter(n.meter)
	launch := func(j job.Record) string { return fmt.Sprint("job-", j.Key, ".", j.Sandbox.Launch) }
	n.jobs.Launched = func(ctx context.Context, t commands.Tenure, j job.Record) {
		n.meter.Launched(ctx, t.Lease.ID, launch(j))
	}
	n.jobs.Exited = func(ctx context.Context, t commands.Tenure, j job.Record, usage json.RawMessage) {
		n.meter.LaunchUsed(ctx, t.Lease.ID, launch(j), usage)
	}
}
