package handoff

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/aggregates"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/sagas"
)

// What this node does for a handoff, one effect at a time for each seat.

// perform does one effect and returns when to retry; 0 means on the next event.
func (r *Runner) perform(ctx context.Context, s sagas.Handoff, effect sagas.Effect) time.Duration {
	handle := s.Handle
	var err error
	switch e := effect.(type) {
	case sagas.Warm:
		if err = r.warm(ctx, s, e); err != nil {
			return r.notReady(ctx, s, err)
		}
		err = r.step(ctx, handle, sagas.MarkWarmed{Saga: e.Saga, By: r.Self})
	case sagas.Quiesce:
		switch err = r.quiesce(ctx, s, e); {
		case errors.Is(err, errNoPlace):
			return 0 // it is kicked when there is one
		case errors.Is(err, errTargetGone):
			return r.abandon(ctx, s, sagas.Abandon{Saga: e.Saga, Cause: events.AbandonGone, Last: s.Last})
		}
	case sagas.Flush:
		if r.Host.Flush(ctx, handle, s.Epoch, s.Reason.Released()) {
			err = r.step(ctx, handle, sagas.MarkFlushed{Saga: e.Saga, By: r.Self})
		}
	case sagas.Release:
		err = r.handOver(ctx, s, e)
	case sagas.Claim:
		if err = r.Host.Claim(ctx, handle, e.Saga, r.Free(handle)); err == nil {
			r.cool(handle)
		}
	case sagas.Complete:
		dark, known := r.Unseen(e.Quiesced)
		err = r.decide(ctx, handle, func(l aggregates.Lease) sagas.HandoffCommand {
			return sagas.CompleteHandoff{Saga: e.Saga, By: r.Self, Lease: l, DarkFor: dark}
		})
		if err == nil && known {
			r.Received(dark)
		}
	case sagas.Decline:
		err = r.decide(ctx, handle, func(l aggregates.Lease) sagas.HandoffCommand {
			return sagas.DeclineHandoff{Saga: e.Saga, By: r.Self, Cause: e.Cause, Lease: l}
		})
	case sagas.Unhold:
		r.Gates.Lift(e.Handle, func(holds sagas.Holds) sagas.Holds { return holds.LiftHandoffs(e.Through) })
	case sagas.GiveUp:
		r.Host.GiveUp(ctx, handle, s.Epoch, e.Reason)
	case sagas.Abandon:
		return r.abandon(ctx, s, e)
	}
	return r.answered(s, effect, err)
}

// answered returns when to retry after an effect. A refused effect is tried again until this node
// reads the event that made it a refusal. If no such event comes, the refusal came from a reader
// that was behind: taking it as final would stall the handoff until its deadline.
func (r *Runner) answered(s sagas.Handoff, effect sagas.Effect, err error) time.Duration {
	if err == nil {
		return 0
	}
	r.Log.Debug(logStep, keySaga, s.ID(), "effect", fmt.Sprintf("%T", effect), keyErr, err)
	return stepAgain
}

// step writes a step that does not depend on the seat's lease.
func (r *Runner) step(ctx context.Context, handle string, cmd sagas.HandoffCommand) error {
	return r.decide(ctx, handle, func(aggregates.Lease) sagas.HandoffCommand { return cmd })
}

// decide writes the step that command decides on the seat's lease.
func (r *Runner) decide(ctx context.Context, handle string, command func(aggregates.Lease) sagas.HandoffCommand) error {
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	_, err := r.Steps.Handoff(ctx, handle, func(_ sagas.Handoff, l aggregates.Lease) sagas.HandoffCommand { return command(l) })
	return err
}

// handOver releases the lease to the handoff's target, in one batch with the
// saga's step. Until that is answered the seat stays flushed, and renewed.
func (r *Runner) handOver(ctx context.Context, s sagas.Handoff, e sagas.Release) error {
	return r.Host.HandOver(s.Handle, s.Epoch, func() error {
		return r.decide(ctx, s.Handle, func(l aggregates.Lease) sagas.HandoffCommand {
			return sagas.ReleaseForHandoff{Saga: e.Saga, By: r.Self, Lease: l}
		})
	})
}

// warm prepares the seat's parts here. They stay ready until the seat is established here or the
// handoff is over, and for e.Keep at most.
func (r *Runner) warm(ctx context.Context, s sagas.Handoff, e sagas.Warm) error {
	r.mu.Lock()
	f := r.folds[s.Handle]
	if f.cool != nil || !f.state.Open() {
		r.mu.Unlock()
		return nil // ready already, or too late
	}
	ctx, cool := context.WithTimeout(ctx, e.Keep)
	f.cool = cool
	r.mu.Unlock()
	late := time.AfterFunc(s.Patience.Warm.Duration(), cool)
	err := r.Host.Warm(ctx, s.Handle)
	if !late.Stop() {
		err = errors.Join(err, fmt.Errorf("it took longer than %v", s.Patience.Warm.Duration()))
	}
	if err != nil {
		r.cool(s.Handle)
	}
	return err
}

// notReady logs, once for each handoff, why the seat cannot be prepared here. It returns the pause
// before the next try.
func (r *Runner) notReady(ctx context.Context, s sagas.Handoff, err error) time.Duration {
	r.mu.Lock()
	f := r.folds[s.Handle]
	first := !f.unready && f.state.Open() && ctx.Err() == nil
	f.unready = f.unready || first
	r.mu.Unlock()
	if first {
		r.Log.Warn(logNotReady, keySeat, s.Handle, keySaga, s.ID(), keyErr, err,
			"do", "correct what err names; until then the seat stays on the node that has it")
	}
	return warmAgain
}

// cool ends what warm prepared.
func (r *Runner) cool(handle string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if f := r.folds[handle]; f != nil {
		f.end()
	}
}

// abandon gives the handoff up once its newest event is old enough, and says
// when to look again until then.
func (r *Runner) abandon(ctx context.Context, s sagas.Handoff, e sagas.Abandon) time.Duration {
	unseen, known := r.Unseen(e.Last)
	if !known && e.After > 0 {
		return time.Second
	}
	if unseen < e.After {
		return e.After - unseen + time.Millisecond
	}
	ctx, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	_, err := r.Steps.Handoff(ctx, s.Handle, func(now sagas.Handoff, l aggregates.Lease) sagas.HandoffCommand {
		if now.Last != e.Last { // it moved on, perhaps by an earlier effect of this run: its age is not that of e.Last
			unseen = 0
		}
		return sagas.AbandonHandoff{Saga: e.Saga, Cause: e.Cause, By: string(r.Self), Unseen: unseen, Known: known, Lease: l}
	})
	if err == nil {
		r.Log.Warn(logAbandoned, keySaga, e.Saga, "step", s.Step(), "cause", e.Cause)
	}
	return r.answered(s, e, err)
}
