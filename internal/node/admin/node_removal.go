package admin

import (
	"context"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/commands/operation"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/resize"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// removeNode refuses a node's id from now on. The node ends by itself when it reads the event.
func (o *Operator) removeNode(ctx context.Context, by operation.Act, id string) (graph.Done, error) {
	if _, err := o.present(id); err != nil && !errcode.Is(err, errcode.DepartedNode) {
		return graph.Done{}, err
	}
	if err := o.LogServers.refuseReplicaHost(ctx, id); err != nil {
		return graph.Done{}, err
	}
	if id == o.Self.NodeID() { // it could end before it has answered
		return graph.Done{}, errcode.New(errcode.OwnNode, "node %s is the one that you are asking; name another node's API with --addr", id)
	}

	return o.here(ctx, "node-remove", func(ctx context.Context, by operation.Act, _ busArgs) (graph.Done, error) {
		position, err := o.Shell.RemoveNode(ctx, events.NodeRemoved{Node: id, By: by.Actor, Reason: by.Reason})
		return graph.Done{Position: position}, err
	}, by, busArgs{Node: id})
}

// refuseReplicaHost returns nil only if the event log is known to have no replica in that node.
func (l *LogServers) refuseReplicaHost(ctx context.Context, id string) error {
	if l == nil || l.Store == nil { // the log is in memory
		return nil
	}

	layout, err := l.Store.Layout(ctx)
	if err != nil {
		return fmt.Errorf("it is not known whether node %s has a replica of the event log (%w); try again in a moment", id, err)
	}
	hosts, err := replicaHosts(layout)
	if err != nil {
		return err
	}

	switch {
	case !hosts[broker.ServerID(id)] || l.areExternal(ctx, hosts):
		return nil
	case len(hosts) == 1:
		return errcode.New(errcode.HostsReplica, "node %s hosts the only copy of the event log; to leave its machine, restore a backup on another", id)
	}

	return errcode.New(errcode.HostsReplica, "node %s hosts a server with a replica of the event log; first replace it and run `tenure server remove %[1]s`, or shrink the cluster with `tenure server resize`", id)
}

// replicaHosts returns the ServerIDs of the servers that have a replica of any stream.
func replicaHosts(layout []resize.Stream) (map[string]bool, error) {
	hosts := map[string]bool{}
	for _, s := range layout {
		if s.Scaling { // any server may be about to get one
			return nil, fmt.Errorf("%w: stream %s is changing its servers; try again when that has ended", events.ErrUnavailable, s.Name)
		}
		for _, id := range s.Hosts {
			hosts[id] = true
		}
	}

	return hosts, nil
}

// areExternal reports whether those servers are known to be the operator's own, which may be named like the nodes.
// An embedded server is part of the node of its name, so they are if such a node says that it hosts none.
func (l *LogServers) areExternal(ctx context.Context, servers map[string]bool) bool {
	hostsNone := func(node string) bool {
		if !servers[broker.ServerID(node)] {
			return false
		}

		ctx, cancel := context.WithTimeout(ctx, replicasTimeout)
		defer cancel()
		_, err := l.CountVoters(ctx, node)

		return errcode.Is(err, errcode.NotEmbedded)
	}

	return l.Server == nil && slices.ContainsFunc(l.Nodes(), hostsNone)
}
