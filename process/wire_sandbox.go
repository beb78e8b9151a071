package process

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/duty"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job"
	"github.com/seat-tenure/tenure/internal/jobhost"
	"github.com/seat-tenure/tenure/internal/sandbox"
	"github.com/seat-tenure/tenure/projections"
)

const (
	dutySandboxWaiter = "sandbox-waiter"
	// sandboxesDir is beside the seats' folders. No handle starts with an underscore.
	sandboxesDir = "_sandboxes"
)

// sandboxParts are a node's jobs, their providers and the duty that polls them.
type sandboxParts struct {
	sandboxes      sandbox.Provider
	sandboxRouter  *sandbox.Router
	localSandboxes *sandbox.Local
	jobs           *jobhost.Host
	waiter         *jobhost.Waiter
	jobRetirer     *jobhost.Retirer
}

func (n *Node) wireSandboxes() {
	reader := jobhost.Reader{Store: n.Store}
	local := sandbox.LocalConfig{Secrets: n.Secrets.Get, Hidden: n.hidden, Send: n.shell.Send, InUse: reader.InUse, Log: n.Log}
	if n.SeatsDir != "" {
		local.Dir, local.DataDir = filepath.Join(n.SeatsDir, sandboxesDir), filepath.Dir(n.SeatsDir)
	}
	n.localSandboxes = sandbox.NewLocal(local)
	n.sandboxRouter = &sandbox.Router{
		Local: n.localSandboxes, Program: sandbox.Program{Secrets: n.Secrets.Get}, LeaseTTL: n.Store.LeaseTTL(), Gone: n.goneFor,
	}
	if n.sandboxes = n.Sandboxes; n.sandboxes == nil {
		n.sandboxes = n.sandboxRouter
	}
	n.waiter = jobhost.NewWaiter(jobhost.WaiterDeps{
		Reader: reader, Sandboxes: n.sandboxes, Send: n.shell.Send, Log: n.Log,
		Polled: func(s sandbox.State) { n.Metrics.SandboxPolled(string(s)) },
	})
}

func (n *Node) waiterDuty() duty.Duty {
	return duty.Duty{Name: dutySandboxWaiter, Every: n.waiter.Interval(), Tick: n.waiter.Tick}
}

// wireJobRetirement returns the step of a retirement that ends the seat's jobs. shell is that of retirements.
func (n *Node) wireJobRetirement(shell *commands.Shell) func(context.Context, commands.Tenure) error {
	n.jobRetirer = jobhost.NewRetirer(n.jobs, shell)
	return n.jobRetirer.EndJobs
}

// goneFor returns how long ago, at least, a node last renewed or released its presence.
func (n *Node) goneFor(ctx context.Context, node string) (time.Duration, error) {
	presence, err := n.shell.Lease(ctx, events.NodeLease(node))
	age, _ := n.logClock.UnseenFor(presence.Last)
	return age, err
}

// checkSandbox returns what this node lacks for a seat's sandbox (H8).
func (n *Node) checkSandbox(ctx context.Context, handle string) error {
	c, _ := n.roster.Current()
	role, _ := c.Role(handle)
	if role.Sandbox == nil || n.Sandboxes != nil {
		return nil
	}
	return sandbox.Check(ctx, *role.Sandbox, n.Secrets.Get)
}

// canRunSandbox returns an error if no node would poll a new sandbox.
func (n *Node) canRunSandbox(events.SandboxSpec) error {
	if slices.Contains(n.Config.Node.Roles, roleWorkers) {
		return nil
	}
	return n.view(func(r projections.Reader) error {
		fleet, err := r.Fleet()
		if err != nil || slices.ContainsFunc(fleet.Nodes, func(node projections.Node) bool {
			return node.Holder != nil && slices.Contains(node.Roles, roleWorkers) && !answers{n}.lapsed(node.Holder.Owner)
		}) {
			return err
		}
		return errors.New("no live node has the role workers, which watches sandboxes; add it to node.roles of one node")
	})
}

// jobAccess is how the API and operators reach jobs.
type jobAccess struct {
	jobhost.Reader
	n *Node
}

func (n *Node) jobAccess() jobAccess { return jobAccess{jobhost.Reader{Store: n.Store}, n} }

// Tail implements graph.Jobs.
func (a jobAccess) Tail(ctx context.Context, j job.Record) (string, error) {
	ref := jobhost.Ref(j, j.Sandbox)
	if ref.Node == "" && sandbox.Check(ctx, ref.Spec, a.n.Secrets.Get) != nil {
		ref.Node = j.Owner.NodeID() // a node that only serves the API need not have the provider
	}
	status, err := a.n.sandboxes.Poll(ctx, ref, sandbox.LostAfter(ref.Spec, a.n.Store.LeaseTTL()))
	return status.Stderr, err
}

// Decide records a decision about a job of a seat that runs here.
func (a jobAccess) Decide(ctx context.Context, handle string, epoch uint64, d job.Decision) (uint64, error) {
	return a.n.jobs.Decide(ctx, handle, epoch, d)
}
