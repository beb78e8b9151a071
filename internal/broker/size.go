package broker

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/resize"
)

// A running fleet changes between three and five replicas, and its node files follow later or never. So the number that
// counts is that of the streams.

// resizable reports whether a log can go from one number of replicas to the other while its nodes run.
func resizable(from, to int) bool { return (from == 3 && to == 5) || (from == 5 && to == 3) }

// Replicas returns how many replicas the fleet's streams should have now. That is FLEET's number, which a resize changes first.
func (j *JetStream) Replicas(ctx context.Context) (int, error) {
	if j.replicas <= 1 {
		return j.replicas, nil
	}
	info, err := j.placement(ctx, j.subjects.StreamName(events.StreamFleet))

	return info.Config.Replicas, err
}

// Layout describes the streams that exist, FLEET first. It fails while one has no leader.
func (j *JetStream) Layout(ctx context.Context) (all []resize.Stream, _ error) {
	var names []string
	for _, s := range allSettings(j.subjects.Prefix()) {
		names = append(names, s.name)
	}
	names = append(names, j.bucket().stream.name)

	var existing struct{ Streams []string }
	if err := j.ask(ctx, "STREAM.NAMES", struct{}{}, &existing); err != nil {
		return nil, fmt.Errorf("list the streams: %w", err)
	}
	if !slices.Contains(existing.Streams, names[0]) {
		return nil, fmt.Errorf("%w: the cluster does not list %s", events.ErrUnavailable, names[0])
	}

	for _, name := range names {
		if !slices.Contains(existing.Streams, name) {
			continue
		}
		info, err := j.placement(ctx, name)
		if err != nil {
			return nil, err
		}

		hosts := []string{ServerID(info.Cluster.Leader)}
		for _, r := range info.Cluster.Replicas {
			hosts = append(hosts, r.Peer)
		}

		all = append(all, resize.Stream{
			Name: name, Replicas: info.Config.Replicas, Current: len(info.current()), Scaling: info.scaling(), Hosts: hosts,
		})
	}

	return all, nil
}

// Scale sets the number of a stream's replicas. NATS then copies it to further servers, which vote once they have caught up.
func (j *JetStream) Scale(ctx context.Context, stream string, replicas int) error {
	var info struct{ Config map[string]json.RawMessage } // so that every other setting goes back as it came
	if err := j.ask(ctx, "STREAM.INFO."+stream, struct{}{}, &info); err != nil {
		return err
	}
	if info.Config == nil {
		return fmt.Errorf("%w: %s has not told its settings", events.ErrUnavailable, stream)
	}

	info.Config[fieldReplicas] = fmt.Append(nil, replicas)
	switch err := j.ask(ctx, "STREAM.UPDATE."+stream, info.Config, &struct{}{}); {
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return errors.Join(events.ErrUnknown, err)
	case err != nil: // it may pass: NATS places nothing on a server that has only just started
		return fmt.Errorf("%s cannot have %d replicas now: %w; check that each server's disk has room", stream, replicas, err)
	}

	return nil
}
