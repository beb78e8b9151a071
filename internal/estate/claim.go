package estate

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/seat-tenure/tenure/aggregates/records"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

const (
	// maxClaiming bounds a node's concurrent claims without an id. The whole fleet competes for the same 33
	// candidates, so more would only lose more races.
	maxClaiming   = 8
	claimsPerList = 3 // after so many lost races, the candidates are too stale to be worth trying
	maxUnsettled  = 1024
)

// claimState coordinates a node's claims without an id.
type claimState struct {
	slots chan struct{} // one for each that is running

	mu        sync.Mutex
	trying    map[string]bool  // by task id
	unsettled []unsettledClaim // oldest first
}

// unsettledClaim is a claim that may still be stored.
type unsettledClaim struct{ op, task string }

func (s *Service) claim(ctx context.Context, q records.Request) (records.Result, error) {
	if q.ID != "" {
		return s.route(ctx, q)
	}

	res, err := s.claimNext(ctx, q)
	if err != nil {
		return res, err
	}

	return records.OwnClaim(q, res), nil
}

// claimNext claims any ready task. The asker picks the candidates, not the copy: a copy that timed out may still
// claim its task, so the next one must try that same task.
func (s *Service) claimNext(ctx context.Context, claim records.Request) (records.Result, error) {
	ctx, cancel := context.WithTimeout(ctx, routeTimeout)
	defer cancel()
	list := claim
	list.Method, claim.Picked = records.Candidates, true
	defer s.claims.enter(ctx)()
	refused := map[string]bool{} // a task that was taken from this operation may be ready, but not for it
	for lost := false; ; {
		res, err := s.route(ctx, list)
		if err != nil || res.Task != nil {
			return res, err
		}
		if task := s.claims.unsettledTask(claim.Op); task != "" {
			claim.ID = task
			if res, err := s.tryClaim(ctx, claim); !lostRace(err) {
				return res, err
			}
		}
		for i, ids := range res.Candidates {
			res.Candidates[i] = slices.DeleteFunc(ids, func(id string) bool { return refused[id] })
		}
		group := slices.IndexFunc(res.Candidates, func(ids []string) bool { return len(ids) > 0 })
		if group < 0 {
			return res, nil
		}
		ids := res.Candidates[group]
		for try := 0; try < claimsPerList && len(ids) > 0; try++ {
			claim.ID = s.claims.choose(ids, lost, claim.Op+claim.ID, s.partition())
			if res, err := s.tryClaim(ctx, claim); !lostRace(err) {
				return res, err
			}
			refused[claim.ID] = true
			ids, lost = slices.DeleteFunc(ids, func(id string) bool { return id == claim.ID || s.changedAfter(id, res.Position) }), true
		}
	}
}

func lostRace(err error) bool {
	return errcode.Is(err, errcode.TaskTaken, errcode.TaskClosed, errcode.TaskBlocked, errcode.UnknownRecord)
}

// changedAfter reports whether the node's own copy has a version of a task from after a position.
func (s *Service) changedAfter(id string, position uint64) bool {
	r := s.replica.Load()
	return r != nil && r.entry(taskKey(id)).Position > position
}

// partition divides tasks among the data nodes, so that the losers of a race on different nodes rarely meet again.
// It is only a preference: nodes need not agree on it.
func (s *Service) partition() (mine func(id string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	rank, nodes := 0, len(s.lastPeers)+1
	for _, p := range s.lastPeers {
		if p.Node < s.node {
			rank++
		}
	}
	return func(id string) bool { return s.OpenDisk == nil || pick(id, nodes) == rank }
}

func (s *Service) tryClaim(ctx context.Context, claim records.Request) (records.Result, error) {
	res, err := s.route(ctx, claim)
	s.claims.finish(unsettledClaim{claim.Op, claim.ID}, err)
	if errors.Is(err, events.ErrUnknown) { // an agent's next call is a new operation, which would take a second task
		err = fmt.Errorf("task %s may have been claimed, so claim that id before any other: %w", claim.ID, err)
	}
	return res, err
}

// enter waits for a slot, but not for long: slow claims must not make the others time out.
func (c *claimState) enter(ctx context.Context) (leave func()) {
	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()
	select {
	case c.slots <- struct{}{}:
		return func() { <-c.slots }
	case <-ctx.Done():
		return func() {}
	}
}

// choose returns the candidate to try. If another call on this node is trying the first one, that race counts as
// lost without a request to the broker.
func (c *claimState) choose(ids []string, lost bool, seed string, mine func(id string) bool) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	id := ids[0]
	if lost || c.trying[id] { // spread out, or all losers meet again at the next task
		ids = prefer(prefer(ids, func(id string) bool { return !c.trying[id] }), mine)
		id = ids[pick(seed, len(ids))]
	}
	c.trying[id] = true
	return id
}

// prefer returns the ids that are good, or all of them if none is.
func prefer(ids []string, good func(id string) bool) []string {
	if some := slices.DeleteFunc(slices.Clone(ids), func(id string) bool { return !good(id) }); len(some) > 0 {
		return some
	}
	return ids
}

// finish records the result of a try.
func (c *claimState) finish(claim unsettledClaim, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.trying, claim.task)
	switch i := slices.Index(c.unsettled, claim); {
	case i < 0 && errors.Is(err, events.ErrUnknown):
		c.unsettled = append(c.unsettled[max(0, len(c.unsettled)-maxUnsettled+1):], claim)
	case i >= 0 && (err == nil || lostRace(err)):
		c.unsettled = slices.Delete(c.unsettled, i, i+1)
	}
}

// unsettledTask returns the task that an earlier call of the operation may still get, or "".
func (c *claimState) unsettledTask(op string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, claim := range c.unsettled {
		if claim.op == op {
			return claim.task
		}
	}
	return ""
}
