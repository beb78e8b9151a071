package process

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/company"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/part"
	"github.com/seat-tenure/tenure/turn"
)

// wireJobs lets the worker's turns suspend on jobs, and counts what their sandboxes use.
func (n *Node) wireJobs(worker *turn.Worker) module {
	launch := func(j job.Record) string { return fmt.Sprint("job-", j.Key, ".", j.Sandbox.Launch) }
	n.jobs = jobhost.New(jobhost.Deps{
		Store: n.Store, Shell: n.shell, Records: n.memories, Sandboxes: n.sandboxes, Worker: worker, CanRun: n.canRunSandbox, Log: n.Log,
		Company:     n.company,
		Allowance:   n.checkAllowance,
		InForce:     func() (company.Company, uint64) { return n.roster.InForce() },
		Changed:     func(handle string) { n.inboxes.JobsChanged(handle) },
		Undelivered: func(handle string, failed error) { n.inboxes.Undelivered(handle, failed) },
		Launched: func(ctx context.Context, t commands.Tenure, j job.Record) {
			n.meter.Launched(ctx, t.Lease.ID, launch(j), j.Baggage.Party)
		},
		Exited: func(ctx context.Context, t commands.Tenure, j job.Record, usage json.RawMessage) {
			n.meter.LaunchUsed(ctx, t.Lease.ID, launch(j), j.Baggage.Party, usage)
		},
	})
	n.Metrics.ReadJobs(n.jobs.States)
	worker.Jobs, worker.Runs, n.memories.ForgetJobs = n.jobs, n.jobs, n.jobs.Forget
	return module{loops: []task{n.jobs.Run}, parts: []part.Part{n.jobs}, api: func(d *graph.Deps) { d.Jobs = n.jobAccess() }}
}

// jobAccess is how the API and operators reach jobs.
type jobAccess struct {
	jobhost.Reader
	*jobhost.Index
	n *Node
}

func (n *Node) jobAccess() jobAccess {
	reader := jobhost.Reader{Store: n.Store}
	return jobAccess{reader, jobhost.NewIndex(reader), n}
}

// Tail implements graph.Jobs.
func (a jobAccess) Tail(ctx context.Context, j job.Record) (string, error) {
	ref := jobhost.Ref(j, j.Sandbox)
	if ref.Node == "" && sandbox.Check(ctx, ref.Spec, a.n.secret) != nil {
		ref.Node = j.Owner.NodeID() // a node that only serves the API need not have the provider
	}
	status, err := a.n.sandboxes.Poll(ctx, ref, sandbox.LostAfter(ref.Spec, a.n.Store.LeaseTTL()))
	return status.Stderr, err
}

// Decide records a decision about a job of a seat that runs here.
func (a jobAccess) Decide(ctx context.Context, handle string, epoch uint64, d job.Decision) (uint64, error) {
	return a.n.jobs.Decide(ctx, handle, epoch, d)
}
