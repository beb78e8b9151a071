// Package replicas raises an alarm while a server that hosts a replica of the event log is missing.
package replicas

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events/streams"
	"github.com/seat-tenure/tenure/internal/broker"
)

// interval is how often the replicas are checked. A server that is missing twice in a row is more than restarted.
const interval = 5 * time.Minute

// Watch logs an error at each check while a server is missing: the others work on, but may not survive the next loss.
// nodes lists the ids of the fleet's nodes. Watch returns when ctx ends.
func Watch(ctx context.Context, store broker.Store, nodes func() []string, log *slog.Logger) error {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	var before []string
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
		now, err := missing(ctx, store)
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

func missing(ctx context.Context, store broker.Store) (servers []string, err error) {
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
