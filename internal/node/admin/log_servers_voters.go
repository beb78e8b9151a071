package admin

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/graph/model"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/resize"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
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
	online := slices.DeleteFunc(members, func(m server.Member) bool { return !m.Online })
	for _, status := range l.Server.Vitals() {
		if status.Has(vitals.Damaged) { // it keeps its routes, and does not vote
			online = slices.DeleteFunc(online, func(m server.Member) bool { return m.Name == status.Server })
		}
	}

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

// majorityTimeout outlasts the election that the loss of a server may have caused.
const majorityTimeout = 15 * time.Second

// awaitMajorities returns once most of each stream's replicas are online and current. Voters without a replica can be a
// majority of the cluster while a stream has none. NATS would then go on from whichever copy a removal leaves, even one that
// lacks acknowledged writes.
func (l *LogServers) awaitMajorities(ctx context.Context, members []server.Member) error {
	ctx, cancel := context.WithTimeout(ctx, majorityTimeout)
	defer cancel()

	for {
		layout, err := l.Store.Layout(ctx)
		if err == nil {
			err = checkMajorities(layout, members)
		}
		if err == nil {
			return nil
		}

		if !retry.Sleep(ctx, time.Second) {
			return errcode.New(errcode.NoQuorum, "a removal could lose writes now (%v); start the servers that have the event log, and wait until `tenure server ls` shows them current", err)
		}
	}
}

func checkMajorities(layout []resize.Stream, members []server.Member) error {
	for _, s := range layout {
		online := 0
		for _, m := range members {
			if m.Online && slices.Contains(s.Hosts, m.ID) {
				online++
			}
		}

		if ready := min(online, s.Current); ready <= len(s.Hosts)/2 {
			return fmt.Errorf("only %d of the %d replicas of %s are online and current", ready, len(s.Hosts), s.Name)
		}
	}

	return nil
}
