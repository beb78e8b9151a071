package node

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/alarm"
	"github.com/seat-tenure/tenure/internal/fleet/witness"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// wireWitness keeps the node's witness informed, and listens to those of the other nodes.
func (n *Node) wireWitness(alarms *alarm.Board) (m module) {
	m.observe = func(e events.Event) { n.duties.Observe(e) } // the duties are made after the modules
	if n.jetStream == nil || !n.hasPeers() {
		return m
	}
	if witness.Unreachable(n.Config.Stream) {
		n.Log.Warn("witness_unheard", "do", "set stream.listen to this server's address in the routes; until then, the other servers' witnesses cannot reach it")
	}

	m.loops = append(m.loops, func(ctx context.Context) error {
		return n.jetStream.HearEnds(ctx, func(secret string) {
			if err := n.host.Ended(ctx, secret); err != nil && ctx.Err() == nil {
				n.Log.Warn("node_end_not_recorded", "err", err, "do", "nothing: that node's seats move when their leases lapse")
			}
		})
	})
	if n.witness != nil || n.witnessLost {
		m.loops = append(m.loops, func(ctx context.Context) error {
			if n.witness != nil {
				alarms.Report(health.Use{Kind: alarm.Witness}) // ends the alarm of an earlier process
				n.warnWithoutWitness(n.witness.Run(ctx, n.toFleet))
			}
			for ; ctx.Err() == nil; retry.Sleep(ctx, 5*time.Minute) { // an alarm ends unless it is repeated
				alarms.Report(health.Use{Kind: alarm.Witness, Status: "lost", Certain: true})
			}

			return nil
		})
	}

	return m
}

// hasPeers reports whether other nodes may share the event log, and keep it when this one has ended.
func (g *Given) hasPeers() bool {
	return g.Config.Clustered() || g.Config.Stream.Type != nodeconfig.StreamEmbedded
}

// toFleet is how the witness reaches the other nodes once this one has ended.
func (n *Node) toFleet() broker.ConnectConfig {
	s := n.Config.Stream
	cfg := broker.ConnectConfig{
		Name: n.Config.Node.ID + "-witness", URLs: s.URLs, Credentials: s.Credentials, Certificates: broker.Certificates(s.TLS), Prefix: s.Prefix,
	}
	if n.Config.Clustered() {
		cfg.URLs = witness.Servers(s.Cluster, n.jetStream.Advertised())
	}

	return cfg
}

// startWitness lets the witness come up while the log is opened. A node can do without one.
func (m *machine) startWitness(context.Context) (err error) {
	if !m.hasPeers() {
		return nil
	}
	if m.witness, err = witness.Start(m.Started); err == nil {
		m.closers = append(m.closers, m.witness.Dismiss)
	} else if !errors.Is(err, errors.ErrUnsupported) {
		m.warnWithoutWitness(err)
		m.witnessLost = true
	}

	return nil
}

func (m *machine) awaitWitness(context.Context) (err error) {
	if m.witness == nil {
		return nil
	}
	if m.WitnessDigest, err = m.witness.Digest(); err != nil {
		m.warnWithoutWitness(err)
		m.witness = nil
		m.witnessLost = true
	}

	return nil
}

func (g *Given) warnWithoutWitness(err error) {
	if err != nil {
		g.Log.Warn("witness_lost", "err", err, "do", "restart this node when it suits you; if it is killed before that, its seats move only when their leases lapse")
	}
}
