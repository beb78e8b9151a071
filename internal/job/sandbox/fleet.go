package sandbox

import (
	"context"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker/peer"
)

// How long a silent node delays the others.
const (
	surveyTimeout  = 2 * time.Second
	reserveTimeout = 10 * time.Second // the node may have to fetch secrets
)

// Fleet asks the Hosts of all nodes for room.
type Fleet struct {
	Host *Host // of this node
	// Matching lists the live nodes that a placement selects, without their slots.
	Matching func(events.SandboxPlacement) ([]Candidate, error)
	// Absence returns how long this node has seen another be absent.
	Absence func(ctx context.Context, node string) (time.Duration, error)

	absence peer.Method[string, time.Duration]
	slots   peer.Method[struct{}, Slots]
	reserve peer.Method[Ref, Grant]
}

// Serve connects to the other nodes. Call it before any other method, and before the bus runs.
func (f *Fleet) Serve(bus peer.Bus) {
	f.slots = peer.Method[struct{}, Slots]{Name: "sandbox-slots", Bus: bus, Self: f.Host.Self,
		Handle: func(ctx context.Context, _ struct{}) (Slots, error) { return f.Host.Slots(ctx) }}
	f.reserve = peer.Method[Ref, Grant]{Name: "sandbox-reserve", Bus: bus, Self: f.Host.Self, Handle: f.Host.Reserve}
	f.absence = peer.Method[string, time.Duration]{Name: "node-absence", Bus: bus, Self: f.Host.Self, Handle: f.Absence}

	f.absence.Serve()
	f.slots.Serve()
	f.reserve.Serve()
}

// Survey returns the slots of those nodes that answer in time.
func (f *Fleet) Survey(ctx context.Context, nodes []string) map[string]Slots {
	return survey(ctx, f.slots, nodes, struct{}{})
}

// LongestAbsence returns the longest time for which any live node has seen a node be absent.
func (f *Fleet) LongestAbsence(ctx context.Context, node string) (longest time.Duration) {
	live, _ := f.Matching(events.SandboxPlacement{}) // asking fewer can only shorten the absence
	var witnesses []string
	for _, c := range live {
		if c.Node != node {
			witnesses = append(witnesses, c.Node)
		}
	}

	for _, absent := range survey(ctx, f.absence, witnesses, node) {
		longest = max(longest, absent)
	}

	return longest
}

// survey returns the replies of those nodes that answer in time.
func survey[Args, Reply any](ctx context.Context, method peer.Method[Args, Reply], nodes []string, args Args) map[string]Reply {
	ctx, cancel := context.WithTimeout(ctx, surveyTimeout)
	defer cancel()

	var mu sync.Mutex
	var asking sync.WaitGroup
	answers := map[string]Reply{}
	for _, node := range nodes {
		asking.Go(func() {
			if reply, err := method.Call(ctx, node, args); err == nil {
				mu.Lock()
				defer mu.Unlock()
				answers[node] = reply
			}
		})
	}
	asking.Wait()

	return answers
}

// Reserve asks the node of ref for a slot.
func (f *Fleet) Reserve(ctx context.Context, ref Ref) (Grant, error) {
	ctx, cancel := context.WithTimeout(ctx, reserveTimeout)
	defer cancel()

	return f.reserve.Call(ctx, ref.Node, ref)
}
