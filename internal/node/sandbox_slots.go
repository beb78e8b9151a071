package node

import (
	"cmp"

	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/job/jobstore"
	"github.com/seat-tenure/tenure/internal/job/sandbox"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
	"github.com/seat-tenure/tenure/projections"
)

// memoryPerSandbox is about what a coding agent and its builds take.
const memoryPerSandbox = 2 << 30

// sandboxFleet offers this node's slots to the fleet, and finds those of the others.
func (n *Node) sandboxFleet(local sandbox.Machine, jobs jobstore.Reader) *sandbox.Fleet {
	slots, set := n.Config.Seat.Sandboxes.Int()
	if !set {
		bytes, _ := subprocess.Memory() // if that is unknown, the node has one slot
		slots = max(1, int(bytes/memoryPerSandbox))
	}

	host := &sandbox.Host{Machine: cmp.Or(n.SandboxMachine, local), Self: n.self, Total: slots, Check: n.canHostSandbox, Recorded: jobs.Recorded}

	return &sandbox.Fleet{Host: host, Matching: n.sandboxHosts}
}

// sandboxHosts lists the live nodes that run seats and match a placement.
func (n *Node) sandboxHosts(where events.SandboxPlacement) (hosts []sandbox.Candidate, err error) {
	selector := placement.Seat{Node: where.Node, Labels: where.Labels}
	err = n.view(func(r projections.Reader) error {
		fleet, err := r.Fleet()
		for _, node := range fleet.Nodes {
			live := node.Holder != nil && !answers{n}.lapsed(node.Holder.Owner)
			if live && node.Facts().RunsSeats() && selector.Fits(placement.Node{ID: node.ID, Labels: node.Labels}) {
				hosts = append(hosts, sandbox.Candidate{Node: node.ID, Closed: closedToSandboxes(node)})
			}
		}

		return err
	})

	return hosts, err
}

func closedToSandboxes(node projections.Node) string {
	switch {
	case node.Removed != nil:
		return "removed"
	case node.Draining:
		return "draining"
	case node.Cordoned:
		return "cordoned"
	case node.Withdrawn:
		return "withdrawn"
	}

	return ""
}
