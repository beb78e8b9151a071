package turn

import (
	"context"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// The names of the limits that Meter adds.
const (
	LimitBudget    = "budget"
	LimitRateLimit = "rate_limit"
)

// Meter has the worker's attempts counted by m, and makes seats narrow and wait at their caps and at providers' rate
// limits.
func (w *Worker) Meter(m *meter.Meter) {
	limits := &rateLimits{seats: map[string]*throttle{}, concurrency: m.Concurrency}
	w.Ready = func(ctx context.Context, handle string) error { return waitForRoom(m.Admit(ctx, handle), false, false) }
	w.readyForFree = func(ctx context.Context, handle string) error {
		return waitForRoom(m.AdmitFree(ctx, handle), false, false)
	}
	w.Limits = append(w.Limits,
		Limit{Name: LimitRateLimit, Reserve: limits.reserve},
		Limit{Name: LimitBudget, Reserve: func(handle string, _ int) (func(), bool) { return m.Reserve(handle) }},
	)
	w.Around = append(w.Around, func(ctx context.Context, t *Turn, next func(context.Context) (runner.Reply, error)) (runner.Reply, error) {
		attempt, err := w.startMeter(ctx, m, t)
		if err != nil {
			return runner.Reply{}, waitForRoom(err, false, false)
		}
		defer func() { t.Usage = attempt.End(ctx) }()
		began := time.Now()
		if err := expectMail(attempt, t); err != nil {
			return runner.Reply{}, waitForRoom(err, false, false)
		}
		reply, err := next(attempt.Into(ctx))
		noRoom, stopped := errors.AsType[*meter.NoRoomError](err)
		finished := err == nil && t.Asked == "" && !suspends(reply)
		if !finished && !stopped && !errors.Is(err, runner.ErrNotStarted) { // only a charge tells a program to stop
			defer attempt.Broke(err == nil) // after Finished, or a seat whose turns all suspend would never learn their cost
		}

		if errors.Is(err, runner.ErrFenced) || errors.Is(err, subprocess.ErrAlive) {
			return reply, err
		}
		if err == nil {
			attempt.Finished()
		} else if stopped && noRoom.Exhausted && noRoom.Allowance == nil {
			attempt.Cut()
		}
		return reply, waitForRoom(limits.ended(t.Seat, t.Epoch, began, err), true, stopped && attempt.Crowded())
	})
	w.Around = append(w.Around, (&limitedMail{seats: map[string]*seatHits{}}).around)
}

func (w *Worker) startMeter(ctx context.Context, m *meter.Meter, t *Turn) (*meter.Attempt, error) {
	if t.Events[0].Type == events.ReflectionDue {
		return m.Learning(t.Seat), nil
	}
	if err := filesOverAllowance(t); err != nil {
		return nil, err
	}
	return m.StartFor(ctx, t.Seat, t.WorkKey, workOf(t))
}

// waitForRoom turns a *meter.NoRoomError into the outcome that keeps the mail's attempt. ran says that the agent had
// started. crowded says that other turns spent beside it, so that a cut says nothing about its mail.
func waitForRoom(err error, ran, crowded bool) error {
	var noRoom *meter.NoRoomError
	if !errors.As(err, &noRoom) {
		return err
	}
	ran = ran && !noRoom.Idle
	if noRoom.Allowance != nil {
		// Only the reason of parked mail begins as the refusal does. An agent that acts without calls fails instead, and its
		// sender must not be told that the mail was kept.
		return &runner.WaitError{Until: time.Now(), Why: "the turn cannot go on: " + noRoom.Why, Reason: noRoom.Why, Harmless: !ran, Limit: 1, Alone: true}
	}
	wait := &runner.WaitError{Until: time.Now().Add(noRoom.Retry), Why: noRoom.Why, Harmless: !ran, Expected: noRoom.Until, Capped: true}
	if ran && noRoom.Exhausted && !crowded {
		wait.Limit, wait.Reason = runner.MaxCuts, "over_budget: a cap cut its turn short three times; raise the cap, and replay the mail"
	}
	return wait
}
