package server_test

import (
	"bytes"
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/natstest"
	"github.com/seat-tenure/tenure/internal/broker/server"
	"github.com/seat-tenure/tenure/internal/lib/poll"
)

const metaGroup = "_meta_"

func groupsOf(t *testing.T, s *server.Server) map[string]natsserver.RaftNode {
	t.Helper()
	groups, err := s.RaftGroups()
	if err != nil {
		t.Fatalf("%v: read in its raft.go whether raft_private.go and package election still hold, and then change checkedNATS", err)
	}

	return groups
}

// locked returns a private field of a group to use, while it holds the group's lock.
func locked[T any](t *testing.T, group natsserver.RaftNode, field string, use func(T) bool) bool {
	t.Helper()
	value, err := server.Private[T](group, field)
	succeed(t, err)
	group.(sync.Locker).Lock()
	defer group.(sync.Locker).Unlock()

	return use(*value)
}

// crash stops a server without handing over what it leads.
func crash(t *testing.T, b *natstest.Brokers, i int) {
	t.Helper()
	for _, group := range groupsOf(t, b.Server(i)) {
		group.Stop()
	}
	b.Stop(i)
}

// metaFollower returns a server that follows a leader in the cluster's own group.
func metaFollower(t *testing.T, b *natstest.Brokers) (i int, group natsserver.RaftNode) {
	t.Helper()
	poll.Until(t, enough, 10*time.Millisecond, "a server follows", func() bool {
		i = (i + 1) % b.Len()
		group = groupsOf(t, b.Server(i))[metaGroup]
		return group.State() == natsserver.Follower && !group.Leaderless()
	})

	return i, group
}

// TestNATSIsAsItWasRead fails with each new release of nats-server, and if a private field or its use has changed.
func TestNATSIsAsItWasRead(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	_, group := metaFollower(t, b)
	term := group.Term()

	poll.Until(t, enough, 10*time.Millisecond, "a timer that fires deposes a healthy leader", func() bool {
		succeed(t, server.SetElectionTimer(group, term, 0))
		return group.Term() > term
	})
	if locked(t, group, "maybeLeader", func(is bool) bool { return is }) {
		t.Error("the votes of empty servers count now")
	}

	_, group = metaFollower(t, b)
	poll.Until(t, enough, 10*time.Millisecond, "the timer is left alone in another term", func() bool { // a heartbeat may start it
		locked(t, group, "elect", (*time.Timer).Stop)
		succeed(t, server.SetElectionTimer(group, group.Term()-1, time.Hour))
		return !locked(t, group, "elect", (*time.Timer).Stop)
	})
}

func TestAnotherFieldIsRefused(t *testing.T) {
	owner := &struct{ term int }{term: 1}
	for name, c := range map[string]struct {
		owner any
		field string
	}{"another type": {owner, "term"}, "another name": {owner, "elect"}, "no pointer": {*owner, "term"}, "nil": {nil, "term"}} {
		if _, err := server.Private[uint64](c.owner, c.field); err == nil {
			t.Errorf("%s: accepted", name)
		}
	}
}

// calls counts how often servers log that they have called an election.
type calls struct{ atomic.Int64 }

func (c *calls) Write(line []byte) (int, error) {
	c.Add(int64(bytes.Count(line, []byte("msg=broker_election_called"))))

	return len(line), nil
}

func TestALostLeaderIsReplacedEarlyOnlyIfThatIsAllowed(t *testing.T) {
	t.Parallel()
	for name, allowed := range map[string]bool{"allowed": true, "beside an older release": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if !allowed && testing.Short() {
				t.Skip("it waits for NATS's own timers")
			}
			b := natstest.R3(t)
			var called calls
			for i := range b.Len() {
				b.Change(i, func(c *server.Config) { c.Log = slog.New(slog.NewTextHandler(&called, nil)) })
				b.Server(i).AllowCampaigns(func() bool { return allowed })
			}
			subjects := b.Store(0).Subjects()
			leader := b.Leader(t, events.StreamFleet)
			survivor := b.Store((leader + 1) % b.Len())
			awaitCurrent(t, b)

			called.Store(0)
			crash(t, b, leader)
			poll.Until(t, enough, 10*time.Millisecond, "FLEET takes a write", func() bool {
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				_, err := survivor.Stream(events.StreamFleet).Append(ctx, write(subjects.Host("ada"), "", nil))
				return err == nil
			})
			if n := called.Load(); n > 0 != allowed {
				t.Errorf("%d elections were called", n)
			}
		})
	}
}

// NATS itself starts no timer anew while a server hears nobody.
func TestAServerWithoutAMajorityHoldsItsTimersBack(t *testing.T) {
	t.Parallel()
	b := natstest.R3(t)
	subjects := b.Store(0).Subjects()
	alone, group := metaFollower(t, b)
	for i := range b.Len() {
		if i != alone {
			crash(t, b, i)
		}
	}

	for range 3 {
		locked(t, group, "elect", (*time.Timer).Stop)
		poll.Until(t, enough, 10*time.Millisecond, "the timer runs again", func() bool { return locked(t, group, "elect", (*time.Timer).Stop) })
	}
	poll.Until(t, enough, 10*time.Millisecond, "it names no leader", func() bool { return b.Server(alone).FleetLeader(subjects) == "" })
}

// Not even a client with the cluster's secret shares an account with the hellos.
func TestNoClientHearsOrSendsHellos(t *testing.T) {
	t.Parallel()
	s := natstest.R3(t).Server(0)
	system, err := s.ConnectAsSystem()
	succeed(t, err)
	defer system.Close()
	hellos := hear(t, system, server.HelloSubject)

	node, sender := dial(t, s.NodeURL()), dial(t, s.ClientURL())
	byNode, bySender := hear(t, node, server.HelloSubject), hear(t, sender, server.HelloSubject)
	succeed(t, sender.Publish(server.HelloSubject, []byte("forged")))
	succeed(t, sender.Flush())
	succeed(t, node.Publish(server.HelloSubject, []byte("forged")))
	succeed(t, node.Flush())

	succeed(t, system.Flush())
	waiting, _, _ := hellos.Pending()
	for range waiting + 3 {
		m, err := hellos.NextMsg(enough)
		succeed(t, err)
		if string(m.Data) == "forged" {
			t.Fatal("a client's hello has arrived")
		}
	}
	if got := slices.Concat(heard(t, node, byNode), heard(t, sender, bySender)); len(got) != 1 {
		t.Errorf("clients heard %q, want only the node's own message", got)
	}
}
