package server

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"sync"
	"time"

	natsserver "github.com/nats-io/nats-server/v2/server"
)

// Only this file reaches into nats-server, which has no option for its election timers and exports no Raft group.
//
// No exported method would do. Campaign waits up to 0.8 s. CampaignImmediately makes the votes of empty servers count for
// good, so a mended server could help to lose writes. SetObserver would undo what NATS itself sets after a failed write.

// checkedNATS is the release in whose source these were read: rnMu guards raftNodes, a group's own lock guards term and elect,
// and when elect fires, the group runs all of its checks before it campaigns.
const checkedNATS = "2.15.4"

// raftGroups returns the server's Raft groups by name. It fails if NATS is not the one that was checked.
func raftGroups(ns *natsserver.Server) (map[string]natsserver.RaftNode, error) {
	if natsserver.VERSION != checkedNATS {
		return nil, fmt.Errorf("this build has nats-server %s, and not %s", natsserver.VERSION, checkedNATS)
	}
	mu, noLock := private[sync.RWMutex](ns, "rnMu")
	groups, noGroups := private[map[string]natsserver.RaftNode](ns, "raftNodes")
	if err := errors.Join(noLock, noGroups); err != nil {
		return nil, err
	}

	mu.RLock()
	defer mu.RUnlock()

	return maps.Clone(*groups), nil
}

// setElectionTimer makes a group's timer fire after d, unless the group has left that term.
func setElectionTimer(group natsserver.RaftNode, term uint64, d time.Duration) error {
	mu, noLock := private[sync.RWMutex](group, "RWMutex")
	now, noTerm := private[uint64](group, "term")
	timer, noTimer := private[*time.Timer](group, "elect")
	if err := errors.Join(noLock, noTerm, noTimer); err != nil {
		return err
	}

	mu.Lock()
	defer mu.Unlock()
	if *now == term && *timer != nil && group.State() != natsserver.Leader {
		(*timer).Reset(d)
	}

	return nil
}

// private returns the address of a field of the struct that owner points to.
func private[T any](owner any, name string) (*T, error) {
	if v := reflect.ValueOf(owner); v.Kind() == reflect.Pointer && v.Elem().Kind() == reflect.Struct {
		if field := v.Elem().FieldByName(name); field.IsValid() && field.Type() == reflect.TypeFor[T]() {
			return (*T)(field.Addr().UnsafePointer()), nil
		}
	}

	return nil, fmt.Errorf("%T has no field %s of type %v", owner, name, reflect.TypeFor[T]())
}
