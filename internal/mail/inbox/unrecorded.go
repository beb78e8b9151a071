package inbox

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/projections"
)

// Unrecorded proves from this node's copy of the ledger that a seat has not done some work, which spares a
// question to the ledger's leader before each turn.
type Unrecorded struct {
	Store broker.Store
	Views interface {
		Copy(events.Stream) projections.Copy
		View(func(projections.View) error) error
	}

	newest atomic.Pointer[ledgerEnd]
	asking atomic.Bool
}

// ledgerEnd is the ledger's newest position when its leader was asked.
type ledgerEnd struct {
	asked    time.Time
	position uint64
}

// Proves implements turn.Worker's Unrecorded. The copy must have all that the ledger had at a moment after
// since, and the work that the seat recorded last.
func (u *Unrecorded) Proves(ctx context.Context, handle, eventID, last string, since time.Time) bool {
	end := u.endAfter(ctx, since)
	if end == nil || u.Views.Copy(events.StreamWork).Position < end.position {
		return false
	}
	absent := false
	err := u.Views.View(func(v projections.View) error {
		if last != "" {
			if has, err := v.Completed(handle, last); err != nil || !has {
				return err
			}
		}
		done, err := v.Completed(handle, eventID)
		absent = !done
		return err
	})
	return err == nil && absent
}

// endAfter returns the ledger's end at a moment after since, or nil: one caller asks for all.
func (u *Unrecorded) endAfter(ctx context.Context, since time.Time) *ledgerEnd {
	if end := u.newest.Load(); end != nil && end.asked.After(since) {
		return end
	}
	if !u.asking.CompareAndSwap(false, true) {
		return nil
	}
	defer u.asking.Store(false)
	asked := time.Now()
	info, err := broker.FactsOf(u.Store, events.StreamWork).End(ctx)
	if err != nil || !asked.After(since) {
		return nil
	}
	end := &ledgerEnd{asked, info.Last}
	u.newest.Store(end)
	return end
}
