package server

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// A server with an empty store has forgotten its votes and what it acknowledged, and Raft is safe only while such
// servers are a minority. NATS discounts their votes, but not for a stream's preferred leader (CampaignImmediately in
// raft.go), and a server that replays the cluster's history takes each stream's creation for new, preference included
// (setStreamAssignmentCatchup). So two emptied servers of three elect an empty leader, and serve the stream empty.
//
// An empty server therefore asks the others what they store before it takes part.

const (
	tagJoining = "tenure-joining"
	joinPoll   = 100 * time.Millisecond
	// joinLinger is how long a server that refuses goes on answering, so that the other empty ones come to refuse too.
	joinLinger = time.Second
	// How long an empty server waits for the others. For a restore, people start them by hand.
	joinFor          = 45 * time.Second
	joinToRestoreFor = 30 * time.Minute
)

var (
	// ErrMajorityLost is what Start returns if too few servers have the log for an empty one to join them.
	ErrMajorityLost = errors.New("most servers of the event log have lost their data")
	// ErrServersMissing is what Start returns if it could not learn in time whether an empty server may join.
	ErrServersMissing = errors.New("not enough servers answered")
)

// JoinPolicy says how a server with an empty store enters its cluster.
type JoinPolicy uint8

const (
	// JoinAtOnce leaves it to the caller that at most a minority of the servers is empty.
	JoinAtOnce JoinPolicy = iota
	// JoinWhenSafe waits until a majority has every stream, or all servers are found empty.
	JoinWhenSafe
	// JoinToRestore also refuses with NOT_EMPTY if another server has a fleet's log, and waits longer.
	JoinToRestore
)

// mayJoin decides whether an empty server may join a cluster of so many servers. It returns ErrServersMissing while
// that is open.
func (v survey) mayJoin(earlier survey, servers int) error {
	goals := v.goals(earlier)
	if len(goals) == 0 && len(v) < servers {
		return fmt.Errorf("%w: %d of %d, and none of them has an event log", ErrServersMissing, len(v), servers)
	}
	var empty []string
	for name, report := range v {
		if report.joining {
			empty = append(empty, name)
		}
	}
	slices.Sort(empty)
	for _, stream := range slices.Sorted(maps.Keys(goals)) {
		goal := goals[stream]
		// Of two replicas, each has all that was acknowledged.
		needed, whole := min(goal.replicas/2+1, goal.replicas-1), v.having(stream, goal.last)
		switch {
		case len(whole) >= needed:
		case max(servers, len(v))-len(empty) < needed:
			return fmt.Errorf("%w: it is on %s, and the data directories of %s are empty. They stay out of the cluster, where they could outvote and erase it. "+
				"Stop all nodes, move the servers' data directories aside, and run `tenure backup restore`; without a backup, see \"Two servers are lost\" in the manual's page on backups",
				ErrMajorityLost, strings.Join(v.having(stream, 1), ", "), strings.Join(empty, ", "))
		default:
			return fmt.Errorf("%w: this server's data directory is empty, so it joins only once %d others have all of %s; so far it is on %s",
				ErrServersMissing, needed, stream, strings.Join(whole, ", "))
		}
	}
	return nil
}

// having returns the names of the servers that have a stream up to that sequence.
func (v survey) having(stream string, last uint64) (names []string) {
	for name, report := range v {
		if report.streams[stream].last >= last {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}

// mayRestore refuses if a server has the log of a fleet, and not just what an unfinished restore left.
func (v survey) mayRestore(fleet string) error {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(v)), func(name string) bool {
		c, has := v[name].streams[fleet]
		return !has || c.restoring
	})
	if len(names) == 0 {
		return nil
	}
	return errcode.New(errcode.NotEmpty, "the old event log is still on server %s; stop its node, move its data directory aside, and run the restore again on all servers. "+
		"Until then, do not start the nodes of the emptied servers", strings.Join(names, " and "))
}

// awaitJoin returns once the server, whose store is empty, may join its cluster.
func (c Config) awaitJoin(ctx context.Context) error {
	subjects, err := events.NewSubjects(c.Prefix)
	if err != nil {
		return err
	}
	c.Listen = "" // it has nothing to serve
	scout, err := c.start(ctx, true)
	if err != nil {
		return err
	}
	defer scout.Shutdown()
	limit := joinFor
	if c.Cluster.Join == JoinToRestore {
		limit = joinToRestoreFor
	}
	var earlier survey
	for end := time.Now().Add(limit); ; {
		now, err := scout.survey(ctx)
		if err != nil {
			return err
		}
		if c.Cluster.Join == JoinToRestore {
			err = now.mayRestore(subjects.StreamName(events.StreamFleet))
		}
		if err == nil {
			err = now.mayJoin(earlier, max(len(c.Cluster.Routes), now.replicas()))
		}
		switch {
		case err == nil && c.Cluster.Join == JoinToRestore:
			return nil
		case err == nil:
			return c.admit(ctx, scout, now, subjects)
		case !errors.Is(err, ErrServersMissing):
			retry.Sleep(ctx, joinLinger)
			return err
		case time.Now().After(end):
			return fmt.Errorf("the log did not start in time: %w. An empty server needs a majority of the servers in stream.cluster.routes, and all of them for the fleet's first start; "+
				"start them together, and check that they reach each other, that they have the same secret, and that each has a node.id of its own", err)
		case !retry.Sleep(ctx, joinPoll):
			return context.Cause(ctx)
		}
		earlier = now
	}
}
