package memory

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/commands"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/projections/knowledge"
)

// totalRows are the totals of a seat's rules, by key. Like jobs they share the memory's writer, and are nothing that the
// seat remembers: no agent reads them, and no erasure removes them. The seat's mu guards them.
type totalRows map[string]totalRow

type totalRow struct {
	events.TotalCounted
	seq uint64
}

func (r totalRows) apply(rec events.Recorded) {
	if e, is := rec.Event.(events.TotalCounted); is && rec.Seq > r[e.Key].seq {
		r[e.Key] = totalRow{e, rec.Seq}
	}
}

// Total returns the newest record of a total of a seat that this node holds, or the zero one.
func (m *Memories) Total(handle, key string) (total events.TotalCounted) {
	if s := m.of(handle); s != nil {
		s.ask(func(*knowledge.Seat) { total = s.totals[key].TotalCounted })
	}
	return total
}

// charging returns change.totals for a call that begins.
func (r totalRows) charging(c events.OutsideCall) func() ([]events.TotalCounted, error) {
	return r.changing(c.Totals, rules.Charge)
}

// refunding returns change.totals for a call that is over. Only a refusal proves that it had no effect.
func (r totalRows) refunding(c events.CallReturned) func() ([]events.TotalCounted, error) {
	if c.Outcome != events.CallRefused {
		return nil
	}
	return r.changing(c.Totals, func(total events.TotalCounted, c events.TotalCharge) (events.TotalCounted, error) {
		return rules.Refund(total, c), nil
	})
}

func (r totalRows) changing(charges []events.TotalCharge, change func(events.TotalCounted, events.TotalCharge) (events.TotalCounted, error)) func() ([]events.TotalCounted, error) {
	if len(charges) == 0 {
		return nil
	}
	return func() (totals []events.TotalCounted, err error) {
		for _, c := range charges {
			total, err := change(r[c.Key].TotalCounted, c)
			if err != nil {
				return nil, err
			}
			total.Key = c.Key
			totals = append(totals, total)
		}
		return totals, nil
	}
}

// attemptWithTotals is attempt for the row of a call and its totals. They share one fenced write, so the call's row tells
// whether a write that got no answer has changed the totals.
func (s *seat) attemptWithTotals(c *change) error {
	if err := s.settle(); errors.Is(err, events.ErrConflict) {
		return s.refused(err)
	} else if err != nil {
		return err
	}
	writes, read, err := s.decideWithTotals(c)
	if len(writes) == 0 {
		return err
	}
	rows, err := s.Shell.StoreRows(s.life, s.fence, writes)
	switch {
	case errors.Is(err, events.ErrConflict) && !writes[0].Fenced: // an erasure may have changed the call's row
		return cmp.Or(s.reread(s.life, events.IDOf(writes[0].Event.(events.MemoryEvent))), errMoved)
	case errors.Is(err, events.ErrConflict), errors.Is(err, events.ErrBusy):
		return s.refused(err)
	case err != nil:
		return err
	case rows[0].Seq <= read:
		return s.setBack(knowledge.Change{Fenced: true})
	}
	for _, row := range rows {
		s.learn(row)
	}
	if len(rows) < len(writes) {
		return fmt.Errorf("only %d of %d rows fit one write", len(rows), len(writes))
	}
	return nil
}

// decideWithTotals returns the rows to write, and the position up to which the memory was known.
func (s *seat) decideWithTotals(c *change) (writes []commands.RowWrite, read uint64, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	call, known, err := c.decide(&s.knows)
	if known || err != nil {
		return nil, 0, err
	}
	totals, err := c.totals()
	if err != nil {
		return nil, 0, err
	}
	writes = []commands.RowWrite{{Event: call.Event, Fenced: call.Fenced, Over: call.Over}}
	for _, total := range totals {
		total.Handle = s.handle
		writes = append(writes, commands.RowWrite{Event: total, Fenced: true})
	}
	return writes, s.knows.UpTo(), nil
}

// totalsStay is how long a total is kept after its period, for a holder whose clock is behind this one's.
const totalsStay = 24 * time.Hour

// dropTotals removes the totals of past periods, of which a seat can have one for each user.
func (s *seat) dropTotals(ctx context.Context) {
	var past []totalRow
	s.ask(func(*knowledge.Seat) {
		for _, row := range s.totals {
			if time.Since(row.Until) > totalsStay {
				past = append(past, row)
			}
		}
	})
	for _, row := range past {
		if s.Rows.DropTotal(ctx, s.handle, row.seq+1, row.Key) != nil {
			return // the next tick tries again
		}
		s.ask(func(*knowledge.Seat) {
			if s.totals[row.Key].seq == row.seq {
				delete(s.totals, row.Key)
			}
		})
	}
}
