package seat

import (
	"context"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/fleet/component"
)

// Progress is called while a node empties, with the seats that it still has and what each one
// waits for.
type Progress func(left map[string]string)

// Cordon stops this node from claiming seats, or lets it claim again. The node keeps the seats
// that it holds. A cordon lasts as long as the process (P6).
func (h *Host) Cordon(ctx context.Context, on bool) error {
	h.presence.set(&h.presence.cordoned, on)
	h.handoffs.Reconsider()
	h.Wake()
	return h.presence.report(ctx)
}

// Drain cordons this node and gives every seat up after its turn in flight, by handoff where a
// node has room for it. It returns when the last teardown is proven and the last lease given
// back, or with the cause of ctx: then the seats that are left stay here. The node stays up, and
// cordoned.
func (h *Host) Drain(ctx context.Context, by string, progress Progress) error {
	h.presence.set(&h.presence.emptying, true)
	if err := h.Cordon(ctx, true); err != nil {
		h.log.Warn(logReportFailed, "what", "cordon", keyErr, err)
	}
	err := h.empty(ctx, by, progress)
	h.presence.set(&h.presence.emptying, false)
	told := context.WithoutCancel(ctx)
	if err != nil {
		h.handoffs.RecallDrain(told)
	}
	if failed := h.presence.report(told); failed != nil {
		h.log.Warn(logReportFailed, "what", "drained", keyErr, failed)
	}
	return err
}

// Hurry gives every seat back at once: turns in flight are abandoned, and what
// they had not settled is run by the next holder.
func (h *Host) Hurry(ctx context.Context) { h.abandon(ctx, &h.work) }

// abandon gives every seat back, each as a part of work, even if ctx ends.
func (h *Host) abandon(ctx context.Context, work *sync.WaitGroup) {
	ctx = context.WithoutCancel(ctx)
	h.mu.Lock()
	defer h.mu.Unlock()
	for handle, s := range h.held {
		s.nap.stopWaking()
		epoch := s.tenure.Epoch
		work.Go(func() { h.release(ctx, handle, epoch, component.Fenced, events.ReasonDrain) })
	}
}

// lookAgain is the pause before a drain or a waking seat asks an event log again that has not answered.
const lookAgain = time.Second

// empty hands over or gives back everything this node has, each seat after its turn in flight, if
// that ends before ctx. A seat whose handoff came to nothing is given back plainly.
func (h *Host) empty(ctx context.Context, by string, progress Progress) error {
	f := &farewell{by: by, saga: events.HandoffDrain, plain: events.ReasonDrain, patience: anyTurn}
	if end, bounded := ctx.Deadline(); bounded {
		f.patience = max(time.Until(end), time.Millisecond)
	}
	var targets func(handle string) events.Incarnation
	for began := time.Now(); ; {
		left := h.left()
		if progress != nil {
			progress(left)
		}
		if len(left) == 0 {
			return nil
		}
		h.presence.reportOwed(ctx) // a node that stops makes no more passes
		pause := h.cfg.Heartbeat()
		if targets == nil {
			targets = h.drainTo(ctx, time.Since(began) > pause)
		}
		if targets == nil {
			pause = lookAgain
		} else {
			for handle := range left {
				h.moveOrRelease(ctx, handle, targets(handle), f)
			}
		}
		again := time.NewTimer(pause)
		select {
		case <-ctx.Done():
			again.Stop()
			return context.Cause(ctx)
		case <-h.freed:
		case <-again.C:
		}
		again.Stop()
	}
}

// drainTo returns what chooses the node that takes a seat, or nil if the fleet cannot be seen now: the log
// may be between two leaders. Once it is late, seats leave without a target.
func (h *Host) drainTo(ctx context.Context, late bool) func(handle string) events.Incarnation {
	sight, err := h.look(ctx)
	switch {
	case err == nil:
		return h.targets(sight, h.view(sight, h.lastPass.Load().earlier))
	case late:
		return func(string) events.Incarnation { return "" }
	}
	h.log.Warn(logSweepFailed, "what", "look for nodes to drain to", keyErr, err)
	return nil
}

// left says what each seat that is still here waits for. One that will free
// itself by now, because its tenure has run out, is not waited for.
func (h *Host) left() map[string]string {
	h.mu.Lock()
	defer h.mu.Unlock()
	left, now := make(map[string]string, len(h.held)), h.deps.Now()
	for handle, s := range h.held {
		if h.expiredAt(s, now) {
			continue
		}
		if saga, open := h.handoffs.Open(handle); open {
			left[handle] = "its handoff to " + saga.To.NodeID()
			if saga.Step() == events.StepWarmed {
				left[handle] = "its turn in flight, then " + left[handle]
			}
			continue
		}
		switch s.phase {
		case acquiring, held:
			left[handle] = "its turn to be given up"
			if s.moving {
				left[handle] = "its turn in flight"
			}
		case leaving:
			left[handle] = "its turn in flight"
		case undead:
			left[handle] = "a teardown that keeps failing"
		case flushed, letGo, absent:
			left[handle] = "the broker's answer to its release"
		}
	}
	return left
}
