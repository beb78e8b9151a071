package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

const (
	// gatherEvery is how often a server looks at who leads. That costs no message.
	gatherEvery = time.Second
	// Pauses between two gatherings. A write that meets a step-down may wait for its repeat, so they grow.
	gatherPauseMin = 2 * time.Second
	gatherPauseMax = 2 * time.Minute
	// metaGroup stands for the cluster's own Raft group among the names of streams, which have no space.
	metaGroup = "the cluster"
)

// GatherLeaders makes this server the leader of all streams and of the cluster whenever it leads FLEET, until ctx ends.
// The loss of any other server then needs no election. FLEET's leader never steps down for this, so no renewal waits,
// and no two servers pull against each other.
func (s *Server) GatherLeaders(ctx context.Context, j *broker.JetStream) error {
	fleet := j.Subjects().StreamName(events.StreamFleet)
	pauses := broker.Pacing{Least: gatherPauseMin, Most: gatherPauseMax}

	var before []string
	for retry.Sleep(ctx, gatherEvery) {
		groups := ledElsewhere(s.gatheredLeaders(j), fleet, s.Name())
		settled := len(groups) > 0 && slices.Equal(groups, before)
		before = groups

		if !settled || s.Unfit(s.Name()) != "" || !j.MayLead(ctx, fleet, s.Name()) {
			continue
		}

		if err := s.gather(ctx, j, groups); err != nil {
			s.log.log.Debug("broker_leaders_apart", "err", err)
		} else {
			s.log.log.Info("broker_leaders_gathered", "server", s.Name(), "moved", len(groups))
		}

		before = nil
		retry.Sleep(ctx, pauses.Next(time.Now()))
	}

	return context.Cause(ctx)
}

// LeadsFleet reports whether this server believes that it leads FLEET. It sends no message.
func (s *Server) LeadsFleet(subjects events.Subjects) bool {
	return s.ns.JetStreamIsStreamLeader(natsserver.DEFAULT_GLOBAL_ACCOUNT, subjects.StreamName(events.StreamFleet))
}

// ledElsewhere returns the groups whose leaders should step down for self, sorted. There are none during an election.
func ledElsewhere(leaders map[string]string, fleet, self string) (groups []string) {
	if leaders[fleet] != self {
		return nil
	}

	for group, leader := range leaders {
		if leader == "" {
			return nil
		}
		if leader != self {
			groups = append(groups, group)
		}
	}
	slices.Sort(groups)

	return groups
}

// leaders returns the leader of each group that this server is part of, as it knows them.
func (s *Server) leaders() map[string]string {
	info, err := s.ns.Jsz(&natsserver.JSzOptions{Accounts: true, Streams: true})
	if err != nil || info.Meta == nil || s.StoreStopped() {
		return nil
	}

	leaders := map[string]string{metaGroup: info.Meta.Leader}
	for _, account := range info.AccountDetails {
		for _, stream := range account.Streams {
			if stream.Cluster != nil {
				leaders[stream.Name] = stream.Cluster.Leader
			}
		}
	}

	return leaders
}

// gatheredLeaders leaves out the estate's files: an upload does not outlast a step-down, and few turns wait for one.
func (s *Server) gatheredLeaders(j *broker.JetStream) map[string]string {
	leaders := s.leaders()
	delete(leaders, j.FilesStreamName())

	return leaders
}

// gather asks the leaders of the groups to step down for this server.
func (s *Server) gather(ctx context.Context, j *broker.JetStream, groups []string) error {
	for _, group := range groups {
		if group != metaGroup && !j.MayLead(ctx, group, s.Name()) {
			return fmt.Errorf("a replica of %s lags", group)
		}
	}

	return s.handOver(ctx, j, groups, s.Name())
}

// handOver asks the leaders of the groups to step down for a server. The cluster's goes last: without it, no stream's can.
func (s *Server) handOver(ctx context.Context, j *broker.JetStream, groups []string, successor string) error {
	var errs []error
	for _, group := range groups {
		if group != metaGroup {
			errs = append(errs, j.StepDown(ctx, group, successor))
		}
	}
	if slices.Contains(groups, metaGroup) {
		request := natsserver.JSApiLeaderStepdownRequest{Placement: &natsserver.Placement{Preferred: successor}}
		errs = append(errs, s.askAsSystem(ctx, natsserver.JSApiLeaderStepDown, request))
	}

	return errors.Join(errs...)
}
