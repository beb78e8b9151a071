package process

import (
	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/operate"
)

func (n *Node) newLogServers() *operate.LogServers {
	js, ok := n.Store.(*broker.JetStream)
	if !ok { // in memory there are neither servers nor replicas
		return &operate.LogServers{}
	}
	return &operate.LogServers{
		Server: n.server, Wanted: n.Config.Stream.Replicas, Current: js.CurrentReplicas, Level: n.shell.Level, Nodes: n.nodeIDs,
	}
}
