package broker

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/streams"
)

const (
	// maxReplicaSilence is five of Raft's heartbeats.
	maxReplicaSilence = 5 * time.Second
	// maxReplicaLag allows for the entries that are in flight on a busy stream.
	maxReplicaLag = 32
)

// CurrentReplicas returns the ServerIDs of the servers that keep up with a replicated stream, as its leader sees them.
// The stream "FILES" is the estate's bucket, for which it returns events.ErrNotFound until that exists.
func (j *JetStream) CurrentReplicas(ctx context.Context, st events.Stream) ([]string, error) {
	if st != streams.Files {
		return j.currentReplicas(ctx, j.Subjects().StreamName(st))
	}

	bucket := j.objects().(jsObjects)
	ids, err := j.currentReplicas(ctx, bucket.stream.name)
	if err != nil && bucket.absent(ctx, err) {
		return nil, events.ErrNotFound
	}

	return ids, err
}

func (j *JetStream) currentReplicas(ctx context.Context, name string) ([]string, error) {
	var info struct{ Cluster server.ClusterInfo }
	if err := j.ask(ctx, "STREAM.INFO."+name, struct{}{}, &info); err != nil {
		return nil, err
	}
	if info.Cluster.Leader == "" {
		return nil, fmt.Errorf("%w: stream %s has no leader", events.ErrUnavailable, name)
	}
	ids := []string{ServerID(info.Cluster.Leader)}
	for _, r := range info.Cluster.Replicas {
		heard := !r.Offline && !r.Pending && r.Active > 0 && r.Active <= maxReplicaSilence
		if heard && (r.Current || r.Lag <= maxReplicaLag) && r.Peer != ids[0] {
			ids = append(ids, r.Peer)
		}
	}
	return ids, nil
}
