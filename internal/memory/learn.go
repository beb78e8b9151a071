package memory

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/internal/memory/learning"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// Learn starts a pass over the memories of all seats on this node (package learning). It returns at
// once, and changes nothing while another pass is due.
func (m *Memories) Learn() {
	select {
	case m.due <- struct{}{}:
	default:
	}
}

// all returns the memories that are up.
func (m *Memories) all() []*seat {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Collect(maps.Values(m.seats))
}

// checkEvery is after how many turns a seat checks the bounds of its episodes, and after how many notes, people and
// skills it checks theirs.
const checkEvery = 500

// grew counts a turn. A busy seat gets a pass of its own, because by the daily one it could fill the node's memory.
func (m *Memories) grew(s *seat) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.turns++
	if s.learned >= checkEvery || s.turns%checkEvery == 0 && learning.Overgrown(&s.knows) {
		s.learned = 0
		m.passAgain(s)
	}
}

// passAgain asks for a pass over one seat's memory.
func (m *Memories) passAgain(s *seat) {
	s.overgrown.Store(true)
	select {
	case m.overgrown <- struct{}{}:
	default:
	}
}

// learning makes the passes that Learn and grew ask for, until ctx ends.
func (m *Memories) learning(ctx context.Context) {
	for {
		daily := false
		select {
		case <-ctx.Done():
			return
		case <-m.due:
			daily = true
		case <-m.overgrown:
		}
		now := m.moment()
		if ahead := m.began.ahead(now); ahead > maxAhead { // what is dropped for its age is gone for good
			m.Log.Warn("memory_pass_skipped", "ahead", ahead.Round(time.Second), "do", "correct the clock of this machine; if it is right now, restart the node")
			continue
		}
		for _, s := range m.all() {
			if (s.overgrown.Swap(false) || daily) && ctx.Err() == nil {
				more, err := s.pass(ctx, now.wall)
				if err != nil && s.life.Err() == nil && ctx.Err() == nil {
					s.Log.Warn("memory_pass_failed", "err", err, "do", "nothing: the next pass goes on")
				}
				if more { // after the other seats: a busy one may never be done
					m.passAgain(s)
				}
			}
			if daily {
				m.looksForSkill(ctx, s)
			}
		}
	}
}

// pass carries out one plan, for what is old at a time. Each step is stored before the next begins, so the pass can end anywhere.
func (s *seat) pass(ctx context.Context, at time.Time) (more bool, err error) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	defer context.AfterFunc(s.life, end)() //nolint:contextcheck // the tenure ends it too
	var now *knowledge.Seat
	s.ask(func(k *knowledge.Seat) { now = k.Copy() }) // to look through it takes long
	plan := learning.Pass(now, s.handle, at)
	s.word(ctx, now, plan.Write)
	for _, c := range plan.Write {
		err := s.stored(ctx, func(k *knowledge.Seat) (knowledge.Change, bool, error) { return c, !learning.Fits(k, c), nil })
		if err != nil {
			return false, err
		}
	}
	if len(plan.Drop) == 0 {
		return plan.More, nil
	}
	s.finishCalls(ctx) // while their episodes still say that they are finished
	err = s.stored(ctx, func(k *knowledge.Seat) (knowledge.Change, bool, error) {
		return knowledge.Change{Event: k.Trim(s.handle, plan.Since), Fenced: true}, false, nil
	})
	if err == nil {
		err = s.drop(ctx, now, plan)
	}
	if err != nil {
		return false, err
	}
	s.Log.Info("memory_trimmed", "rows", len(plan.Drop), "merged", len(plan.Write))
	return plan.More, nil
}

// stored writes what decide returns, and waits until it is in the log.
func (s *seat) stored(ctx context.Context, decide decision) error {
	return s.await(ctx, &change{decide: decide})
}

// await is stored for any change.
func (s *seat) await(ctx context.Context, c *change) error {
	c, err := s.submit(c)
	if err != nil {
		return err
	}
	select {
	case <-c.done:
		return c.err
	case <-ctx.Done():
		return errors.Join(errPending, context.Cause(ctx))
	}
}
