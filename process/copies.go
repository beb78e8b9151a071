package process

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/broker"
	"github.com/seat-tenure/tenure/internal/streams"
	"github.com/seat-tenure/tenure/projections"
)

// copiesEvery is how often a node that carries the log looks whether all its copies are there. A server that is
// missing twice in a row is more than restarted.
const copiesEvery = 5 * time.Minute

// watchCopies raises an alarm as long as a server is missing that has a copy of the log: the others work on, but may
// not survive the next loss.
func watchCopies(ctx context.Context, store broker.Store, nodes func() []string, log *slog.Logger) error {
	tick := time.NewTicker(copiesEvery)
	defer tick.Stop()
	var before []string
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
		now, err := missingCopies(ctx, store)
		if err != nil {
			continue // other lines tell of a log that does not answer
		}
		for _, server := range now {
			if slices.Contains(before, server) {
				log.Error("log_copy_missing", "server", nodeOf(server, nodes()), "do",
					"start it again; if its machine or disk is lost, start a new one with the same node.id and an empty data_dir, or see `tenure server remove --help`. Until then the loss of another server may stop the log")
			}
		}
		before = now
	}
}

func missingCopies(ctx context.Context, store broker.Store) (servers []string, err error) {
	fleet, err := broker.FleetLevel(ctx, store)
	if err != nil {
		return nil, err
	}
	for _, st := range streams.At(fleet) {
		info, err := store.Stream(st).Info(ctx)
		if err != nil {
			return nil, err
		}
		servers = append(servers, info.Missing...)
	}
	slices.Sort(servers)
	return slices.Compact(servers), nil
}

// nodeOf returns which of the nodes runs the server with that identity.
func nodeOf(server string, nodes []string) string {
	for _, id := range nodes {
		if broker.ServerID(id) == server {
			return id
		}
	}
	return "the one of stream.cluster.routes that does not run"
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
