package coding

import (
	"context"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// A hostWatch is what a holder knows of the host of one launch. It belongs to one goroutine.
type hostWatch struct {
	*Launcher
	ref      sandbox.Ref
	answered time.Time      // zero if the host has never answered this watch, so that only its absence counts
	status   sandbox.Status // the latest answer
	away     job.Away       // at the latest look
}

// look asks the host once, and returns how much longer it may stay away. The launch is lost once that is 0.
func (w *hostWatch) look(ctx context.Context) time.Duration {
	brief, cancel := context.WithTimeout(ctx, lastPollTimeout)
	defer cancel()

	w.away = job.Away{}
	status, err := w.Sandboxes.Poll(brief, w.ref, 0) // without a TTL, so that it does not admit the model proxy
	if err == nil {
		w.answered = time.Now()
		w.status = status
	}
	if err != nil && w.Hosts != nil {
		w.away.Absent = w.Hosts.Absence(ctx, w.ref)
	}
	if err != nil && w.NodeEndedFor != nil {
		w.away.EndedFor, w.away.Ended = w.NodeEndedFor(w.ref.Node)
	}
	w.away.Silent = time.Since(w.answered)

	return job.UntilLost(w.away, w.Store.LeaseTTL())
}

// watchHost ends the running launch of j as lost once its host has been away for too long, unless ctx ends first.
func (l *Launcher) watchHost(ctx context.Context, j job.Record) {
	if !job.RetriesQuickly(j) {
		return
	}

	w := &hostWatch{Launcher: l, ref: Ref(j, j.Sandbox)}
	every := min(l.Store.LeaseTTL()/3, job.RestartGrace)
	for pause := minBackoff; retry.Sleep(ctx, pause); {
		left := w.look(ctx)
		if left == 0 && w.lose(ctx, j) == nil {
			return
		}

		pause = min(max(left, minBackoff), every)
	}
}

// lose records that the launch of j is lost. Its host charges the full count if it returns.
func (w *hostWatch) lose(ctx context.Context, j job.Record) error {
	w.usageUnknown(ctx, w.tenure, j)
	if w.Exited != nil && w.status.Usage != nil {
		w.Exited(ctx, w.tenure, j, w.status.Usage)
	}

	why := fmt.Sprintf("its node %s has neither answered nor renewed its presence for two lease TTLs", j.Sandbox.Node)
	if w.away.Ended {
		why = fmt.Sprintf("its node %s has ended, and has not come back in time", j.Sandbox.Node)
	}

	return w.finish(ctx, j, job.Exit{Outcome: events.JobLost, Why: why, Log: w.status.Stderr})
}

// statesUsage reports whether a launch can be lost quickly, and has only its command's word for what it has used.
func statesUsage(spec *events.SandboxSpec) bool {
	return spec != nil && spec.Checkpoint > 0 && spec.Model == nil
}

// chargeStated charges a report on an earlier launch of j; see Waiter.reportStated. Only the first charge of a launch counts.
func (l *Launcher) chargeStated(ctx context.Context, j job.Record, r sandbox.Report) {
	if l.Exited != nil && r.Event == sandbox.EventLost && statesUsage(j.Spec) {
		j.Sandbox = events.JobLaunch{ID: r.Sandbox, Launch: r.Launch}
		l.Exited(ctx, l.tenure, j, r.Usage)
	}
}

// awaitHost waits while the node with the launch's commits is absent, and reports whether they are lost. Without that, the pauses
// between tries and the time that a request to a frozen node takes to fail would delay the retry.
func (p *publisher) awaitHost(ctx context.Context) (lost bool) {
	if !job.RetriesQuickly(p.j) || p.j.Push.Pushed {
		return false
	}

	w := &hostWatch{Launcher: p.Launcher, ref: Ref(p.j, p.j.Sandbox)}
	for p.owedBy(p.seat.Get(p.j.Key)) {
		left := w.look(ctx)
		missedHeartbeat := w.away.Ended || left < p.Store.LeaseTTL()*3/2
		if left == 0 || !missedHeartbeat || !retry.Sleep(ctx, min(left, followEvery)) {
			return left == 0
		}
	}

	return false
}
