package handoff

import (
	"cmp"
	"context"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/aggregates/placement"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/sagas"
)

// A node that rebalances hands its seats over a few at a time. The targets of those that wait were
// chosen on an older view of the fleet: since then nodes may have joined, or the target may have
// declined seats.

// maxRecalls bounds how many are abandoned at once.
const maxRecalls = 16

// Recall abandons handoffs that have not begun yet and for which another target is better now.
// The seats stay here, and the next pass plans with them.
func (r *Runner) Recall(ctx context.Context, view placement.View) {
	waiting := r.waiting(events.HandoffRebalance)
	if len(waiting) == 0 {
		return
	}
	targets := view.Targets()
	r.recall(ctx, slices.DeleteFunc(waiting, func(s sagas.Handoff) bool { return !targets.Recall(s.Handle, s.To.NodeID()) }))
}

// RecallDrain abandons the handoffs of a drain that has ended. A seat of which something was taken
// down goes on to its target; the others stay here.
func (r *Runner) RecallDrain(ctx context.Context) { r.recall(ctx, r.waiting(events.HandoffDrain)) }

func (r *Runner) recall(ctx context.Context, all []sagas.Handoff) {
	var work errgroup.Group
	work.SetLimit(maxRecalls)
	for _, s := range all {
		work.Go(func() error {
			err := r.decide(ctx, s.Handle, func(l aggregates.Lease) sagas.HandoffCommand {
				return sagas.AbandonHandoff{Saga: s.ID(), Cause: events.AbandonRecalled, By: string(r.Self), Lease: l}
			})
			if err != nil { // its turn has come, or the next pass tries again
				r.Log.Debug(logStep, keySaga, s.ID(), "effect", "recall", keyErr, err)
			}
			return nil
		})
	}
	_ = work.Wait() // none of them fails
}

// waiting returns the open handoffs from this node, for that reason, that have not begun to take
// their seat down. They are in the order of the seats.
func (r *Runner) waiting(reason events.HandoffReason) (all []sagas.Handoff) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, f := range r.folds {
		s := f.state
		if s.Open() && s.From == r.Self && s.Reason == reason && !s.TornDown() && !r.dark[s.Handle] {
			all = append(all, s)
		}
	}
	slices.SortFunc(all, func(a, b sagas.Handoff) int { return cmp.Compare(a.Handle, b.Handle) })
	return all
}

// Promised says to which node each seat is on its way, by every open handoff.
func (r *Runner) Promised() map[string]string {
	r.mu.Lock()
	defer r.mu.Unlock()
	to := map[string]string{}
	for handle, f := range r.folds {
		if f.state.Open() {
			to[handle] = f.state.To.NodeID()
		}
	}
	return to
}
