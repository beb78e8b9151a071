package memory

import (
	"context"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/turn"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// maxMisses is how often the log may lack the beginning of a call before it counts as never stored, or erased. A write
// that got no answer may be stored a little later.
const maxMisses = 8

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

// Unreturned returns the last call in this thread or for this mail, and the epoch that made it, if that was an earlier
// tenure, the call has a Wait, and its outcome is unknown. It reads the call's row again, because that tenure may have
// recorded the result since.
func (m *Memories) Unreturned(ctx context.Context, tenure commands.Tenure, thread string, mail []string) (_ events.OutsideCall, epoch uint64, ok bool) {
	s := m.in(tenure)
	if s == nil {
		return events.OutsideCall{}, 0, false // this node is giving the seat up, and starts no call
	}
	var last knowledge.Called
	s.ask(func(k *knowledge.Seat) {
		for _, c := range k.CallsIn(thread, mail) {
			if c.Wait > 0 || slices.ContainsFunc(c.EventIDs, func(id string) bool { return slices.Contains(mail, id) }) {
				last = c
			}
		}
	})
	epoch = last.Row.Epoch
	if _, begun := last.Row.Event.(events.CallBegun); !begun { // an erasure has written the row, and the epoch is lost
		epoch = tenure.Epoch - 1
	}
	if last.Outcome != events.CallUnknown || last.Wait == 0 || epoch >= tenure.Epoch {
		return events.OutsideCall{}, 0, false
	}
	row, found, err := m.Shell.Row(ctx, s.handle, last.ID())
	if e, is := row.Event.(events.CallReturned); err == nil && found && is && !e.Ended.IsZero() {
		s.learn(row)
		return events.OutsideCall{}, 0, false
	}
	return last.OutsideCall, epoch, true
}
