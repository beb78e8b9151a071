package broker

import (
	"context"
	"fmt"
	"slices"
	"time"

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

	bucket := j.bucket()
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
	Cluster struct {
		Leader   string
		Replicas []replica // without the leader
		Desired  *struct{} // nil unless the replicas are changing
	}
}

// A replica is one follower of a stream, as its leader sees it.
type replica struct {
	Peer    string // its ServerID
	Current bool
	Offline bool
	Pending bool          // it is assigned, but not yet a member of the Raft group
	Active  time.Duration // since it was last heard
	Lag     uint64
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

// MayLead reports whether all replicas of the named stream keep up, and that server has one. It is false while a cluster
// recovers or changes its size.
func (j *JetStream) MayLead(ctx context.Context, stream, server string) bool {
	info, err := j.placement(ctx, stream)
	if err != nil || info.scaling() {
		return false
	}
	current := info.current()

	return len(current) >= info.Config.Replicas && slices.Contains(current, ServerID(server))
}

// StepDown asks the leader of the named stream to hand over to another server.
func (j *JetStream) StepDown(ctx context.Context, stream, successor string) error {
	request := map[string]any{"placement": map[string]string{"preferred": successor}}
	return j.ask(ctx, "STREAM.LEADER.STEPDOWN."+stream, request, &struct{}{})
}
