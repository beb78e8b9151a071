package memory

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// maxMisses is how often the log may lack the beginning of a call before it counts as never stored, or erased. A write
// that got no answer may be stored a little later.
const maxMisses = 8

// clockSlack is far more than clocks differ, and than a call takes to leave once it is on record. Only the clocks can say that a
// call is long over if the seat has slept or moved since.
const clockSlack = time.Hour

// Returned is Called for a call that may outlive its tenure (docs/design/turns.md). It returns once the result is
// stored, nothing is left to store, or ctx ends.
func (m *Memories) Returned(ctx context.Context, tenure commands.Tenure, t *turn.Turn, c events.CallReturned) {
	s := m.in(tenure)
	if s != nil {
		defer s.waits(t, c.ID(), false)
	}
	if c.Outcome == events.CallUnknown || ctx.Err() != nil {
		return
	}
	if s != nil && s.await(ctx, s.returned(t, c)) == nil && s.life.Err() == nil {
		return
	}
	pauses := retry.Backoff(againMin, againMax)
	for misses := 0; misses < maxMisses && ctx.Err() == nil; retry.Sleep(ctx, pauses.NextBackOff()) {
		switch err := m.keepReturned(ctx, tenure, c); {
		case errors.Is(err, events.ErrNotFound):
			misses++
		case err == nil || errors.Is(err, events.ErrConflict): // an erasure was first
			return
		case !silent(err) && ctx.Err() == nil:
			m.Log.Warn("call_result_not_recorded", "seat", t.Seat, "tool", c.Tool, "err", err)
			return
		}
	}
}

// keepReturned stores the result of a call without the seat's memory. It replaces only the call's beginning, so it
// cannot bring back what was erased.
func (m *Memories) keepReturned(ctx context.Context, tenure commands.Tenure, c events.CallReturned) error {
	row, found, err := m.Shell.Row(ctx, tenure.Lease.ID, c.ID())
	if err != nil {
		return err
	}
	if !found {
		return events.ErrNotFound
	}
	begun, waits := row.Event.(events.CallBegun)
	if !waits {
		return nil
	}
	c.RowBody, c.OutsideCall = begun.RowBody, begun.OutsideCall
	c.Prev = row.Seq
	_, err = m.Shell.KeepRow(ctx, tenure, c, row.Seq)
	return err
}

// Unreturned implements turn.Memory. It reads the rows of the calls again, because their tenure may have recorded the results since.
func (m *Memories) Unreturned(ctx context.Context, tenure commands.Tenure, thread string, mail []string) (calls []turn.FormerCall) {
	s := m.in(tenure)
	if s == nil {
		return nil // this node is giving the seat up, and starts no call
	}

	var known []knowledge.Called
	s.ask(func(k *knowledge.Seat) { known = k.CallsIn(thread, mail) })
	for _, c := range known {
		epoch, unreturned := s.unreturned(c)
		if !s.follow(c) || c.Outcome != events.CallUnknown {
			continue
		}

		row, found, err := m.Shell.Row(ctx, s.handle, c.ID())
		if err == nil && found {
			if e, is := row.Event.(events.CallReturned); is && !e.Ended.IsZero() {
				s.learn(row)
				continue
			}
		}
		if unreturned {
			calls = append(calls, turn.FormerCall{OutsideCall: c.OutsideCall, Epoch: epoch})
		}
	}

	return calls
}

// unreturned reports whether c is a call of an earlier tenure that may still be under way, and returns its epoch.
func (s *seat) unreturned(c knowledge.Called) (epoch uint64, is bool) {
	if c.Outcome != events.CallUnknown || c.Wait == 0 {
		return 0, false
	}
	if c.Node != "" && c.Node != s.fence.Tenure.Owner.NodeID() { // it has no effect here
		return 0, false
	}

	own := s.fence.Tenure.Epoch
	epoch = c.Row.Epoch
	if _, begun := c.Row.Event.(events.CallBegun); !begun { // an erasure has written the row, and the epoch is lost
		epoch = own - 1
	}
	over := time.Since(s.opened) >= c.Wait.Duration() || time.Since(c.Row.At) >= c.Wait.Duration()+clockSlack

	return epoch, epoch < own && !over
}
