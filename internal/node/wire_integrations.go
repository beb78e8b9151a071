package node

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/channel/integration"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/fleet/duty"
	"github.com/seat-tenure/tenure/internal/fleet/posture"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// workerOwner, followed by the name of a worker lease, owns the programs that run under that lease. No handle has a dot.
const workerOwner = "worker."

// wireIntegrations runs the passes of the company's integrations.
func (n *Node) wireIntegrations(monitor *posture.Monitor, checkSlack func(context.Context, company.Company) ([]events.PassFinding, error)) module {
	check := func(ctx context.Context, c company.Company, spec company.IntegrationSpec, in integration.Input) ([]events.PassFinding, error) {
		switch {
		case n.Integrate != nil:
			return n.Integrate(ctx, in.Kind, in.Revision, in.Epoch)
		case spec.Kind == company.SlackIntegration:
			return checkSlack(ctx, c)
		}
		return n.runIntegration(ctx, spec, in)
	}
	s := integration.NewService(&integration.Reconciler{
		Shell: n.shell, Company: n.roster.InForce, Confirm: monitor.Confirm, Check: check, Log: n.Log,
	}, n.bus, slices.Contains(n.Config.Node.Roles, roleWorkers))
	ready := func() bool { return len(n.company().Integrations) > 0 && monitor.State() == posture.Current }
	return module{
		duties: []duty.Duty{{Name: integration.Duty, Every: integration.TickInterval, Tick: s.Tick, Ready: ready}},
		aroundDuties: func(ctx context.Context, run task) error {
			s.Leases = n.duties // made after the modules; no pass starts before Run
			return s.Run(ctx, run)
		},
		retain: func(ctx context.Context) error {
			return integration.Prune(ctx, n.Store.Stream(events.StreamFleet), n.Store.Subjects())
		},
		api: func(d *graph.Deps) { d.Integrations = s },
	}
}

func (n *Node) runIntegration(ctx context.Context, spec company.IntegrationSpec, in integration.Input) ([]events.PassFinding, error) {
	owner := workerOwner + events.ProvisionLease(spec.Kind).ID
	if err := n.Started.EndChildren(ctx, owner); err != nil { // of an earlier pass
		return nil, err
	}
	env, err := n.env(company.Role{Secrets: spec.Secrets, Env: spec.Env})(ctx)
	if err != nil {
		return nil, err
	}
	return integration.RunProgram(ctx, subprocess.Program{
		Command: spec.Exec, Env: env.Vars, Hide: subprocess.Hide{env.Hide}, Mark: n.mark(), Of: owner, Epoch: in.Epoch, Log: n.Log.With("kind", spec.Kind),
	}, in)
}
