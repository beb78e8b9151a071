package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/broker/vitals"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// moveLeadFor outlasts an election.
const moveLeadFor = 12 * time.Second

// yield hands all that this server leads to others, and returns for how many groups it tried. The groups step down
// together, since each waits for flushes.
func (s *Server) yield(ctx context.Context) (groups int) {
	var stepping sync.WaitGroup
	for _, stream := range s.store.Streams() {
		if s.ns.JetStreamIsStreamLeader(nodesAccount, stream) {
			groups++
			stepping.Go(func() { _ = s.ns.JetStreamStepdownStream(nodesAccount, stream) }) // the caller looks again
		}
	}
	if s.ns.JetStreamIsLeader() {
		groups++
		stepping.Go(func() { _ = s.askAsSystem(ctx, natsserver.JSApiLeaderStepDown, struct{}{}) })
	}
	stepping.Wait()

	return groups
}

// Unfit returns why a server would give the lead up again, or "".
func (s *Server) Unfit(name string) string {
	all := s.Vitals()
	i := slices.IndexFunc(all, func(status vitals.Status) bool { return status.Server == name })
	if i < 0 {
		return ""
	}

	status := all[i]
	switch others := slices.Delete(all, i, i+1); {
	case status.Has(vitals.Damaged):
		return status.Problems[vitals.Damaged]
	case status.Lacks != "":
		return "has fewer messages in " + status.Lacks + " than another"
	case status.MuchSlower(others, s.size()):
		return fmt.Sprintf("has a much slower disk than the others: a flush takes %v", status.Flush.Round(time.Millisecond))
	}

	return ""
}

// FleetLeader returns the name of the server that leads FLEET in a cluster, or "" if this one reaches none.
func (s *Server) FleetLeader(subjects events.Subjects) string {
	leader := s.leaders()[subjects.StreamName(events.StreamFleet)]
	voters, _ := s.Voters() // a server that holds its timers back never forgets its last leader
	if i := findMember(voters, leader); i < 0 || !voters[i].Online {
		return ""
	}

	return leader
}

// Successor returns the name of the member with that name or ID, or the refusal to make it the leader.
func (s *Server) Successor(ctx context.Context, j *broker.JetStream, nameOrID string) (string, error) {
	members, err := s.Members(ctx)
	if err != nil {
		return "", err
	}

	i := findMember(members, nameOrID)
	switch {
	case i < 0:
		return "", unknownServer(nameOrID)
	case len(members) == 1:
		return s.Name(), nil
	case !members[i].Online:
		return "", errcode.New(errcode.ServerUnfit, "server %s is offline; start it first", nameOrID)
	}

	name := members[i].Name
	if why := s.Unfit(name); why != "" {
		return "", errcode.New(errcode.ServerUnfit, "server %s %s; choose another", name, why)
	}

	behind, err := s.Behind(ctx)
	if err != nil {
		return "", err
	}
	current, err := j.CurrentReplicas(ctx, events.StreamFleet)
	if err != nil {
		return "", err
	}
	if slices.Contains(behind, members[i].ID) || !slices.Contains(current, members[i].ID) {
		return "", errcode.New(errcode.ServerUnfit, "server %s is not current; wait until `tenure server ls` says that it is", name)
	}

	return name, nil
}

// MoveLead makes a server the leader of the groups that GatherLeaders moves. After events.ErrUnknown, some may have moved.
func (s *Server) MoveLead(ctx context.Context, j *broker.JetStream, successor string) error {
	if s.servers == 1 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, moveLeadFor)
	defer cancel()
	fleet := j.Subjects().StreamName(events.StreamFleet)

	var failed error
	for {
		leaders := s.gatheredLeaders(j)
		known := len(leaders) > 0
		maps.DeleteFunc(leaders, func(_, leader string) bool { return leader == successor })
		_, fleetIsLeft := leaders[fleet]

		switch {
		case known && len(leaders) == 0:
			return nil
		case fleetIsLeft: // first, or its leader would gather the others again
			failed = s.handOver(ctx, j, []string{fleet}, successor)
		default:
			failed = s.handOver(ctx, j, slices.Sorted(maps.Keys(leaders)), successor)
		}

		if !retry.Sleep(ctx, askAgain) {
			return errors.Join(events.ErrUnknown, failed)
		}
	}
}
