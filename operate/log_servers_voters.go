package operate

import (
	"context"
	"slices"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/graph/model"
)

// Voters counts the voters of this node's server. The other fields of the result are zero.
func (l *LogServers) Voters() (model.LogReplicas, error) {
	if err := l.embedded(); err != nil {
		return model.LogReplicas{}, err
	}
	members, err := l.Server.Voters()
	if err != nil {
		return model.LogReplicas{}, err
	}

	voters := len(members)
	online := slices.DeleteFunc(members, func(m broker.Member) bool { return !m.Online })

	return model.LogReplicas{Voters: &voters, VotersOnline: new(len(online))}, nil
}

// countVoters is Voters, except that a node without a server asks a node that hosts one of those servers.
func (l *LogServers) countVoters(ctx context.Context, servers []string) (model.LogReplicas, error) {
	if l.Server != nil || l.CountVoters == nil {
		return l.Voters()
	}

	ctx, cancel := context.WithTimeout(ctx, replicasTimeout)
	defer cancel()
	for _, node := range l.Nodes() {
		if slices.Contains(servers, broker.ServerID(node)) {
			return l.CountVoters(ctx, node)
		}
	}

	return l.Voters()
}
