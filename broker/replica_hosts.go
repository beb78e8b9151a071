package broker

import (
	"context"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// ReplicaHosts returns the ServerIDs of the servers that have a replica of any of the fleet's streams, online or not.
// It fails while a stream has no leader, or is changing its servers.
func (j *JetStream) ReplicaHosts(ctx context.Context) (ids []string, _ error) {
	all, err := j.Layout(ctx)
	if err != nil {
		return nil, err
	}

	for _, s := range all {
		info, err := j.placement(ctx, s.Name)
		if err != nil {
			return nil, err
		}
		if info.scaling() {
			return nil, fmt.Errorf("%w: stream %s is changing its servers", events.ErrUnavailable, s.Name)
		}

		ids = append(ids, ServerID(info.Cluster.Leader))
		for _, r := range info.Cluster.Replicas {
			ids = append(ids, r.Peer)
		}
	}
	slices.Sort(ids)

	return slices.Compact(ids), nil
}
