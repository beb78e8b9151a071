package coding

import (
	"context"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// BeforeStop reads what a launch's stop would delete, unless that stop would not ask its host either. It fails while the stop must wait.
func (d *Deps) BeforeStop(ctx context.Context, t commands.Tenure, erasures Erasures, j job.Record, l events.JobLaunch) (err error) {
	var ended bool
	if d.Hosts != nil {
		ref := Ref(j, l)
		if ended, err = sandbox.StopAfter(ref, d.Hosts.Absence(ctx, ref), d.Store.LeaseTTL()); err != nil {
			return err
		}
	}

	d.chargeCancelled(ctx, t, j, l, ended)
	if !ended {
		d.copyLastSteps(ctx, t, erasures, j, l)
	}

	return nil
}

// chargeCancelled charges a launch that was running when its job ended, because no report on it will be recorded.
func (d *Deps) chargeCancelled(ctx context.Context, t commands.Tenure, j job.Record, l events.JobLaunch, hostGone bool) {
	running := l.Launch == j.Sandbox.Launch && j.Outcome == "" && j.ExitCode == nil && job.LastExchange(j).Launch < l.Launch
	if d.Exited == nil || !running {
		return
	}

	j.Sandbox = l // with its id, which names the charge
	if hostGone {
		d.usageUnknown(ctx, t, j)
		return
	}

	ctx, cancel := context.WithTimeout(ctx, lastPollTimeout)
	defer cancel()
	if status, err := d.Sandboxes.Poll(ctx, Ref(j, l).Ending(), lastPollTimeout); err == nil && status.Usage != nil {
		d.Exited(ctx, t, j, status.Usage)
	} else {
		d.usageUnknown(ctx, t, j)
	}
}

// usageUnknown counts a launch as unreported, because it has ended early and its last figures could not be read.
func (d *Deps) usageUnknown(ctx context.Context, t commands.Tenure, j job.Record) {
	if d.Exited != nil && j.Spec.Model != nil {
		d.Exited(ctx, t, j, nil)
	} else if d.Broke != nil {
		d.Broke(ctx, j)
	}
}
