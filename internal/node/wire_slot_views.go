package node

import (
	"context"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/job/jobhost"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
)

// countSlotsTimeout is how long a scrape waits for this node's keepers.
const countSlotsTimeout = time.Second

// wireSlotViews shows the slots for placed sandboxes in the API and in the metrics. While no role has sandbox.placement,
// it asks no node and counts nothing.
func (n *Node) wireSlotViews(ctx context.Context, fleet *sandbox.Fleet, jobs *jobhost.Host) module {
	placed := perRevision(n, func(c company.Company) bool {
		return slices.ContainsFunc(c.Roles, func(r company.Role) bool { return r.Sandbox != nil && r.Sandbox.Placement != nil })
	})

	runsSeats := events.NodeFacts{Roles: n.Config.Node.Roles}.RunsSeats()
	n.Metrics.ReadSandboxes(placed, jobs.WaitingForNodes, func() (total, used int, known bool) {
		counting, cancel := context.WithTimeout(context.WithoutCancel(ctx), countSlotsTimeout)
		defer cancel()
		slots, err := fleet.Host.Slots(counting)

		return slots.Total, len(slots.Taken), runsSeats && err == nil
	})

	survey := func(ctx context.Context) ([]graph.SandboxHost, bool, error) {
		if !placed() {
			return nil, false, nil
		}
		hosts, err := surveySlots(ctx, fleet)

		return hosts, true, err
	}

	return module{api: func(d *graph.Deps) { d.SandboxHosts = survey }}
}

// surveySlots asks the closed nodes too, since their sandboxes go on.
func surveySlots(ctx context.Context, fleet *sandbox.Fleet) (hosts []graph.SandboxHost, _ error) {
	nodes, err := fleet.Matching(events.SandboxPlacement{})
	if err != nil {
		return nil, err
	}

	var ids []string
	for _, c := range nodes {
		ids = append(ids, c.Node)
	}

	answers := fleet.Survey(ctx, ids)
	for _, c := range nodes {
		slots, answered := answers[c.Node]
		host := graph.SandboxHost{Node: c.Node, Closed: c.Closed, Answered: answered, Slots: slots.Total}
		if c.Closed == "" {
			host.Free = slots.Free()
		}
		for _, o := range slots.Taken {
			host.Jobs = append(host.Jobs, graph.HostedJob{Seat: o.Seat, Job: o.Job})
		}
		hosts = append(hosts, host)
	}

	return hosts, nil
}
