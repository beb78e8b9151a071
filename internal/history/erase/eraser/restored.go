package eraser

import (
	"context"
	"slices"
	"time"

	"golang.org/x/time/rate"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/broker"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/projections/erasure"
)

// holdAfterSearch is how long a restored erasure holds the fleet back once it has named the customer's work, which does
// not run from then on. The rest can take much longer, as when her sandbox is on a lost node.
const holdAfterSearch = 5 * time.Minute

// noteRestored follows the erasures that a restore has requested, or has found under way. The caller holds l.mu.
func (l *ledger) noteRestored(r events.Recorded) {
	switch e := r.Event.(type) {
	case events.ErasureRequested:
		if r.Meta.Source == erasure.Restorer || r.At.Before(broker.RestorationOf(l.store).TakenAt) {
			l.restored[e.ID] = time.Time{}
		}
	case events.ErasureFound:
		if searched, is := l.restored[e.ID]; is && searched.IsZero() && len(e.Counts) > 0 {
			l.restored[e.ID] = time.Now()
		}
	case events.ErasureCompleted:
		delete(l.restored, e.ID)
	default:
	}
}

// restoreUnread reports whether the log comes from a restore, and its erasures are not known yet.
func (l *ledger) restoreUnread() bool {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return !l.loaded && broker.RestorationOf(l.store).ID != ""
}

// HoldsBack reports whether a restore may have brought back the work of an erased customer, which would run if this
// node took a seat or a duty. An erasure needs neither: it borrows the leases of seats.
func (l *ledger) HoldsBack() bool { return l.restoreUnread() || l.holding() > 0 }

// holding counts the erasures that hold the fleet back.
func (l *ledger) holding() (n int) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	for _, searched := range l.restored {
		if searched.IsZero() || time.Since(searched) < holdAfterSearch {
			n++
		}
	}
	return n
}

// AfterRestored calls run once HoldsBack is false.
func (e *Eraser) AfterRestored(ctx context.Context, run func(context.Context) error) error {
	for e.HoldsBack() {
		if !retry.Sleep(ctx, lookEvery) {
			return context.Cause(ctx)
		}
	}
	return run(ctx)
}

// ExplainHold says in the log, once a minute, why the node is held back. It returns when the node no longer is.
func (e *Eraser) ExplainHold(ctx context.Context) error {
	reminder := rate.Sometimes{Interval: time.Minute}
	for e.HoldsBack() && retry.Sleep(ctx, lookEvery) {
		if n := e.holding(); n > 0 {
			reminder.Do(func() {
				e.Log.Info("restored_erasures_waiting", "erasures", n,
					"do", "wait: seats and duties start once these customers are erased again; if the number does not fall, erasure_delayed says why")
			})
		}
	}
	return nil
}

// mayTakeOver reports whether an erasure's driver is gone. For a lease TTL after a restore, nodes cannot claim their
// presence and so look dead to each other. They would take the erasure from each other again and again.
func (e *Eraser) mayTakeOver(s erasure.State, alive []events.Incarnation) bool {
	if slices.Contains(alive, s.Driver) {
		return false
	}
	return s.Driver == erasure.Restorer || slices.Contains(alive, e.Self) || !e.HoldsBack()
}
