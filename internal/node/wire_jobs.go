package node

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/broker/fleetstate"
	"github.com/seat-tenure/tenure/internal/channel"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/component"
	"github.com/seat-tenure/tenure/internal/job/coding"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/lostcalls"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/memory"
	"github.com/seat-tenure/tenure/internal/node/admin"
	"github.com/seat-tenure/tenure/internal/turn"
)

// wireJobs lets the worker's turns suspend on jobs, counts what their sandboxes use, and ends the waits that last
// too long.
func (n *Node) wireJobs(
	memories *memory.Memories, sandboxes sandbox.Provider, slots *sandbox.Fleet, meter *meter.Meter, allowances allowances, channels *channel.Router,
	repositories coding.Repositories, hosts coding.Hosts, steps coding.StepDeps,
) (*jobhost.Host, module) {
	launch := func(j job.Record) string { return launchName(coding.Ref(j, j.Sandbox)) }
	inForce := func() (company.Company, uint64) { return n.roster.InForce() }
	launches := coding.Deps{
		Store: n.Store, Shell: n.shell, Sandboxes: sandboxes, Company: n.company, InForce: inForce, Log: n.Log, Repositories: repositories,
		Fleet:        slots,
		Hosts:        hosts,
		NodeEndedFor: func(id string) (time.Duration, bool) { return n.host.NodeEndedFor(id) }, // the host is made later
		Steps:        steps,
		Blobs:        n.blobs(),
		MayLaunch:    func(ctx context.Context, handle string) error { return n.inboxes.MayLaunch(ctx, handle) },
		Launched: func(ctx context.Context, t commands.Tenure, j job.Record) {
			meter.Launched(ctx, t.Lease.ID, launch(j), j.Baggage.Party)
		},
		Room: func(ctx context.Context, j job.Record) (budget.Headroom, error) {
			return meter.Headroom(ctx, j.Handle, j.Baggage.Party)
		},
		Parts:   meter,
		Counted: chargeLaunch(jobstore.Reader{Store: n.Store}, meter.LaunchPolled),
		Exited: func(ctx context.Context, t commands.Tenure, j job.Record, usage json.RawMessage) {
			charge := meter.LaunchUsed
			if j.Spec.Model != nil {
				charge = meter.LaunchCounted
			}
			charge(ctx, t.Lease.ID, launch(j), j.Baggage.Party, usage)
		},
		Broke: func(ctx context.Context, j job.Record) { meter.LaunchBroke(ctx, j.Handle, launch(j), j.Baggage.Party) },
	}

	key := &fleetstate.Key{Cell: fleetstate.Cell[[]byte]{Broker: n.Store, Name: lostcalls.KeyName, Gate: n.gate.Pass}}
	jobs := jobhost.New(jobhost.Deps{
		Store: n.Store, Shell: n.shell, Records: memories, CanRun: n.canRunSandbox, Log: n.Log,
		Ask:         meter.Guard(agents{n}.send),
		Coding:      launches,
		Company:     n.company,
		Turns:       seatTurns{memories, n},
		Reaches:     func(role company.Role, to string) bool { return channels.Audience(role, to) != "" },
		Allowance:   allowances.check,
		InForce:     inForce,
		DigestKey:   key.Get,
		Hider:       n.hider,
		Changed:     func(handle string) { n.inboxes.JobsChanged(handle) },
		Undelivered: func(handle string, failed error) { n.inboxes.Undelivered(handle, failed) },
	})
	n.Metrics.ReadJobs(jobs.States)
	memories.ForgetJobs, channels.UnlessTaken = jobs.Forget, jobs.UnlessTaken
	channels.EndQuestion = jobs.EndQuestion
	channels.CallOff = jobs.CallOff

	access := jobAccess{n.newJobReader(), n, jobs, sandboxes}
	return jobs, module{
		loops:    []task{jobs.Run, jobs.EndOverdue},
		parts:    []component.Part{jobs},
		worker:   workerHooks{jobs: jobs},
		api:      func(d *graph.Deps) { d.Jobs = access },
		operator: func(d *admin.Deps) { d.Jobs = access },
	}
}

// launchName names a launch in the records of usage. A restored job can use a number again, while the host of the first
// launch with that number still charges its proxy's count. So those names have the sandbox too. A budget.Ledger
// reads the job and the number from the name.
func launchName(ref sandbox.Ref) string {
	name := fmt.Sprint(ref.Job, ".", ref.Launch)
	if ref.Spec.Model != nil {
		name += "." + ref.ID
	}

	return name
}

// seatTurns implements jobhost.Turns.
type seatTurns struct {
	*memory.Memories
	n *Node
}

func (t seatTurns) StopTaken(ctx context.Context, handle, conversation string) (mail []string, runs bool) {
	return t.n.inboxes.StopTaken(ctx, handle, conversation)
}

func (t seatTurns) InheritedPosts(ctx context.Context, handle string, found func(turn.Delivery, uint64)) error {
	return t.n.inboxes.InheritedPosts(ctx, handle, found)
}

// jobReader reads the fleet's jobs from the log, whichever node holds their seats. Its index is empty until it is asked.
type jobReader struct {
	jobstore.Reader
	*jobstore.Index
}

func (n *Node) newJobReader() jobReader {
	reader := jobstore.Reader{Store: n.Store}
	return jobReader{reader, jobstore.NewIndex(reader)}
}

// jobAccess is how the API and operators reach jobs.
type jobAccess struct {
	jobReader
	n         *Node
	host      *jobhost.Host
	sandboxes sandbox.Provider
}

// Tail implements graph.Jobs.
func (a jobAccess) Tail(ctx context.Context, j job.Record) (string, error) {
	ref := coding.Ref(j, j.Sandbox)
	if ref.Node == "" && sandbox.Check(ctx, ref.Spec, a.n.secret, a.n.isolation().Sandbox(ref.Seat, ref.Spec)) != nil {
		ref.Node = j.Owner.NodeID() // a node that only serves the API need not have the provider
	}
	status, err := a.sandboxes.Poll(ctx, ref, sandbox.LostAfter(ref.Spec, a.n.Store.LeaseTTL()))
	return status.Stderr, err
}

// Decide records a decision about a job of a seat that runs here.
func (a jobAccess) Decide(ctx context.Context, handle string, epoch uint64, d job.Decision) (uint64, error) {
	return a.host.Decide(ctx, handle, epoch, d)
}

// Intervene changes a conversation of a seat that runs here.
func (a jobAccess) Intervene(ctx context.Context, handle string, epoch uint64, in job.Intervention) (job.Intervened, error) {
	return a.host.Intervene(ctx, handle, epoch, in)
}
