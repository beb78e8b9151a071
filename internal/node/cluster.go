package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/config/nodeconfig"
	"github.com/seat-tenure/tenure/internal/fleet/removed"
	"github.com/seat-tenure/tenure/internal/fleet/roster"
	"github.com/seat-tenure/tenure/internal/fleet/upgrade"
	"github.com/seat-tenure/tenure/internal/lib/exitcode"
)

// logFiles refuses certificates of the log that cannot be used.
func logFiles(s nodeconfig.StreamSection) error {
	check := broker.Certificates(s.TLS).Check
	if len(s.Cluster.Routes) > 0 {
		check = broker.Certificates(s.TLS).CheckMutual
	}
	if err := check(); err != nil {
		return &exitcode.Error{Code: exitcode.BadConfig, Err: err}
	}
	return nil
}

// clusterServer is how the embedded server joins the others.
func clusterServer(k nodeconfig.ClusterSection) *server.ClusterConfig {
	cluster := &server.ClusterConfig{Name: k.Name, Listen: k.Listen, Join: server.JoinWhenSafe, NextSecret: k.NextSecret, OldSecret: k.OldSecret}
	for _, route := range k.Routes {
		if !strings.Contains(route, "://") {
			route = "nats-route://" + route
		}
		cluster.Routes = append(cluster.Routes, route)
	}
	return cluster
}

// openStreams opens the fleet's streams over c, which it owns.
func (m *machine) openStreams(ctx context.Context, c *broker.Conn) (*broker.JetStream, error) {
	s := m.Config.Stream
	servers := len(s.Cluster.Routes)
	store, err := broker.Open(ctx, c, broker.Config{Prefix: s.Prefix, Replicas: s.Replicas, Servers: servers, LeaseTTL: m.Config.TTL(), MustExist: m.restoring()})
	switch {
	case errors.Is(err, broker.ErrRestoring) && !m.embedded():
		return nil, err // a restart helps once another machine has finished
	case errors.Is(err, broker.ErrRestoring), errors.Is(err, events.ErrNotFound) && m.restoring():
		return nil, errUnfinishedRestore
	case errors.Is(err, broker.ErrFewCopies):
		return nil, &exitcode.Error{Code: exitcode.BadConfig, Err: err}
	case err != nil:
		return nil, m.withoutQuorum(err)
	case s.Replicas == 1 && servers > 1: // `tenure fleet` tells of three replicas on five servers
		m.warnFewCopies(store.CopyCommand(ctx, m.server.ClientURL(), servers), servers, store.LeaseTTL())
	}

	if replicas, err := store.Replicas(ctx); err == nil && replicas != s.Replicas {
		m.Log.Warn("log_replicas_adopted", "fleet", replicas, "file", s.Replicas, "do", "nothing during a resize; else write the fleet's number into stream.replicas")
	}

	return store, nil
}

// rehearseStart meets what the event log has against this node, and writes no event. It owns c.
func (m *machine) rehearseStart(ctx context.Context, c *broker.Conn) error {
	s := m.Config.Stream
	store, err := broker.Open(ctx, c, broker.Config{Prefix: s.Prefix, Replicas: s.Replicas, LeaseTTL: m.Config.TTL(), MustExist: true})
	if err != nil {
		return m.withoutQuorum(err)
	}
	defer store.Close()

	self, err := m.Mint()
	if err != nil {
		return err
	}
	shell := commands.New(broker.NewLog(store), store.Subjects(), self)
	keeper := roster.New(roster.Deps{Node: m.Config.Node.ID, Store: store, Shell: shell, Now: m.Now, Log: slog.New(slog.DiscardHandler)})
	keeper.KeepApplied = m.Config.Company.KeepApplied

	clock := broker.NewLogClock(store.Stream(events.StreamFleet), m.Now, store.LeaseTTL())
	fleet := upgrade.Fleet{Store: store, Shell: shell, Unseen: clock.UnseenFor}

	err = insist(commands.DryRun(ctx), func(ctx context.Context) error {
		if err := removed.Check(ctx, store, m.Config.Node.ID); err != nil {
			return err
		}
		if err := fleet.AwaitOlderNodes(ctx, clock, m.Log); err != nil {
			return err
		}

		return keeper.Start(ctx, m.Company)
	})
	if errors.Is(err, commands.ErrDryRun) {
		return nil
	}

	return err
}

// warnFewCopies says how to copy the log to the other servers, and what that means for a lease TTL
// which only a log with one copy may have.
func (m *machine) warnFewCopies(command string, servers int, ttl time.Duration) {
	do := fmt.Sprintf("run `%s` with the cluster's secret, then write stream.replicas: %d on each node and restart it; until then the fleet stops if it loses %d of the servers that have a copy",
		command, servers, m.Config.Stream.Replicas/2+1)
	if least := nodeconfig.MinReplicatedTTLSeconds * time.Second; ttl < least {
		do += fmt.Sprintf("; this fleet's lease TTL is %v, and a log with copies needs %v: nodes may lose their seats whenever it changes its leader, and only a new fleet can have another TTL", ttl, least)
	}
	m.Log.Warn("log_has_few_copies", "copies", m.Config.Stream.Replicas, "servers", servers, "do", do)
}

// withoutQuorum explains why the log of a cluster could not be opened in time.
func (m *machine) withoutQuorum(err error) error {
	if !m.Config.Clustered() || !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	servers := len(m.Config.Stream.Cluster.Routes)
	return fmt.Errorf("the log did not start in time: it needs %d of the %d servers in stream.cluster.routes, and all of them for the fleet's first start; start them together, and check that they reach each other, that they have the same secret, and that each has the node.id of its first start: a new node.id adds a server, and does not replace a lost one",
		servers/2+1, servers)
}
