package broker

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/events/streams"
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
	info, err := j.placement(ctx, name)
	if err != nil {
		return nil, err
	}

	return info.current(), nil
}

// A placement is what a stream's leader says of its replicas.
type placement struct {
	Config struct {
		Replicas int `json:"num_replicas"`
	}
	Cluster server.ClusterInfo
}

func (j *JetStream) placement(ctx context.Context, name string) (placement, error) {
	var info placement
	if err := j.ask(ctx, "STREAM.INFO."+name, struct{}{}, &info); err != nil {
		return placement{}, err
	}
	if info.Cluster.Leader == "" {
		return placement{}, fmt.Errorf("%w: stream %s has no leader", events.ErrUnavailable, name)
	}

	return info, nil
}

// current returns the ServerIDs of the servers that keep up.
func (p placement) current() []string {
	ids := []string{ServerID(p.Cluster.Leader)}
	for _, r := range p.Cluster.Replicas {
		heard := !r.Offline && !r.Pending && r.Active > 0 && r.Active <= maxReplicaSilence
		if heard && (r.Current || r.Lag <= maxReplicaLag) && r.Peer != ids[0] {
			ids = append(ids, r.Peer)
		}
	}

	return ids
}

// scaling reports whether NATS is still adding or dropping replicas.
func (p placement) scaling() bool { return p.Cluster.Desired != nil }
