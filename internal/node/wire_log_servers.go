package node

import (
	"context"

	"github.com/seat-tenure/tenure/events/level"
	"github.com/seat-tenure/tenure/graph"
	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker/peer"
	"github.com/seat-tenure/tenure/internal/fleet/removed"
	"github.com/seat-tenure/tenure/internal/fleet/replicas"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
	"github.com/seat-tenure/tenure/internal/node/admin"
	"github.com/seat-tenure/tenure/internal/node/metrics"
	"github.com/seat-tenure/tenure/projections"
)

// wireLogServers watches and reports on the servers of the event log.
func (n *Node) wireLogServers() module {
	servers := &admin.LogServers{} // in memory there are neither servers nor replicas
	js := n.jetStream
	if js != nil {
		servers = &admin.LogServers{
			Server: n.server, Store: js, Wanted: n.Config.Stream.Replicas, Current: js.CurrentReplicas, Level: n.shell.Level, Nodes: n.nodeIDs,
		}
	}

	voters := peer.Method[struct{}, model.LogReplicas]{
		Name: "log-voters", Bus: n.bus, Self: n.self,
		Handle: func(context.Context, struct{}) (model.LogReplicas, error) { return servers.Voters() },
	}
	servers.CountVoters = func(ctx context.Context, node string) (model.LogReplicas, error) {
		return voters.Call(ctx, node, struct{}{})
	}

	m := module{
		peers:    []func(){voters.Serve},
		api:      func(d *graph.Deps) { d.LogServers, d.Ping = servers, n.ping },
		operator: func(d *admin.Deps) { d.LogServers = servers },
		metrics: func(s *metrics.State) {
			s.MissingReplicas = servers.Missing
			if n.server != nil && n.Config.Clustered() {
				s.Leads = func() bool { return n.server.LeadsFleet(n.Store.Subjects()) }
			}
		},
	}
	if n.Config.Clustered() {
		m.loops = append(m.loops, n.twin.await, func(ctx context.Context) error { return replicas.Watch(ctx, n.Store, n.nodeIDs, n.Log) })
	}
	if n.server != nil && n.Config.Clustered() {
		m.loops = append(m.loops, func(ctx context.Context) error { return removed.DismissVoters(ctx, n.server, n.Store, n.Log) })
		m.awaitStop = n.awaitServerRemoval
		// A node of 0.6.0 believes a leader that heard a majority within 3 s, so it could run a turn twice after a quick election.
		n.server.AllowCampaigns(func() bool { return n.shell.Level() >= level.Seven })
	}
	if n.gathersLeaders() {
		m.loops = append(m.loops, func(ctx context.Context) error { return n.server.GatherLeaders(ctx, js) })
	}
	if n.Metrics != nil && servers.Wanted > 1 {
		m.loops = append(m.loops, servers.Run)
	}
	return m
}

func (n *Node) awaitServerRemoval(ctx context.Context) error {
	if err := n.server.AwaitRemoval(ctx); err != nil {
		return &exitcode.Error{Code: exitcode.BadConfig, Err: err}
	}

	return nil
}

func (n *Node) gathersLeaders() bool {
	return n.server != nil && n.Config.Stream.Replicas > 1 && n.Config.Stream.Cluster.Leaders != "elected"
}

// ping returns nil if a process of that node answers. No build knows the question, so its refusal is the answer.
func (n *Node) ping(ctx context.Context, node string) error {
	if node == n.self.NodeID() {
		return nil
	}
	err := n.bus.Inquire(ctx, node, "are-you-there", nil, new(any))
	if errcode.Of(err) != nil {
		return nil
	}
	return err
}

// nodeIDs lists the nodes that the fleet has had, as far as this one has read the log.
func (n *Node) nodeIDs() (ids []string) {
	_ = n.view(func(r projections.Reader) error { // without a view none is known
		fleet, err := r.Fleet()
		for _, node := range fleet.Nodes {
			ids = append(ids, node.ID)
		}
		return err
	})
	return ids
}
