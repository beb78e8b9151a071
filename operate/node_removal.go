package operate

import (
	"context"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/fleet/level"
	"github.com/seat-tenure/tenure/projections"
	"github.com/seat-tenure/tenure/refusal"
)

// removeNode refuses a node's id from now on. The node ends by itself when it reads the event.
func (o *Operator) removeNode(ctx context.Context, by graph.Act, id string) (graph.Done, error) {
	if err := o.Shell.Require(ctx, level.Six, "removing a node"); err != nil {
		return graph.Done{}, err
	}
	if _, err := o.present(id); err != nil && !refusal.Is(err, refusal.DepartedNode) {
		return graph.Done{}, err
	}
	if err := o.LogServers.refuseReplicaHost(ctx, id); err != nil {
		return graph.Done{}, err
	}
	if id == o.Self.NodeID() { // it could end before it has answered
		return graph.Done{}, refusal.New(refusal.OwnNode, "node %s is the one that you are asking; name another node's API with --addr", id)
	}

	return o.here(ctx, "node-remove", func(ctx context.Context, by graph.Act, _ busArgs) (graph.Done, error) {
		position, err := o.Shell.RemoveNode(ctx, events.NodeRemoved{Node: id, By: by.Actor, Reason: by.Reason})
		return graph.Done{Position: position}, err
	}, by, busArgs{Node: id})
}

func (o *Operator) wouldRemoveNode(id string) (would string, err error) {
	would = "refuse node " + id + " for good; if it runs, it hands over its seats and ends"
	err = o.Views.View(func(r projections.View) error {
		known, _, err := r.Node(id)
		if err == nil && known.Removed != nil {
			would = fmt.Sprintf("change nothing: %s has removed node %s already", known.Removed.By, id)
		}

		return err
	})

	return would, err
}

// refuseReplicaHost returns nil only if the event log is known to have no replica in that node.
func (l *LogServers) refuseReplicaHost(ctx context.Context, id string) error {
	if l == nil || l.Store == nil { // the log is in memory
		return nil
	}

	hosts, err := l.Store.ReplicaHosts(ctx)
	switch {
	case err != nil:
		return fmt.Errorf("find out whether node %s has a replica of the event log: %w", id, err)
	case !slices.Contains(hosts, broker.ServerID(id)) || l.areExternal(ctx, hosts):
		return nil
	case len(hosts) == 1:
		return refusal.New(refusal.HostsReplica, "node %s hosts the only copy of the event log; to leave its machine, restore a backup on another", id)
	}

	return refusal.New(refusal.HostsReplica, "node %s hosts a server with a replica of the event log; first replace it and run `tenure server remove %[1]s`, or shrink the cluster with `tenure server resize`", id)
}

// areExternal reports whether those servers are known to be the operator's own, though some may be named like nodes.
// An embedded server is part of the node of its name, so they are if such a node says that it hosts none, or if most of
// them have no such node.
func (l *LogServers) areExternal(ctx context.Context, servers []string) bool {
	if l.Server != nil {
		return false
	}

	namesakes := slices.DeleteFunc(l.Nodes(), func(node string) bool { return !slices.Contains(servers, broker.ServerID(node)) })
	hostsNone := func(node string) bool {
		ctx, cancel := context.WithTimeout(ctx, replicasTimeout)
		defer cancel()
		_, err := l.CountVoters(ctx, node)

		return refusal.Is(err, refusal.NotEmbedded)
	}
	mostlyStrangers := len(namesakes) > 0 && 2*len(namesakes) < len(servers) // without a view, there are none

	return mostlyStrangers || slices.ContainsFunc(namesakes, hostsNone)
}
