package turn

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

// maxCuts is how often a cap may cut a mail's turn short. Mail that needs more than a whole budget would otherwise use
// up every window.
const maxCuts = 3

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
	w.Around = append(w.Around, func(ctx context.Context, t *Turn, next func(context.Context) (Reply, error)) (Reply, error) {
		attempt, err := w.startMeter(ctx, m, t)
		if err != nil {
			return Reply{}, waitForRoom(err, false, false)
		}
		defer func() { t.Usage = attempt.End(ctx) }()
		began := time.Now()
		if err := expectMail(attempt, t); err != nil {
			return Reply{}, waitForRoom(err, false, false)
		}
		reply, err := next(attempt.Into(ctx))
		if errors.Is(err, ErrFenced) || errors.Is(err, subprocess.ErrAlive) {
			return reply, err
		}
		noRoom, stopped := errors.AsType[*meter.NoRoomError](err)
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
		return &WaitError{Until: time.Now(), Why: "the turn cannot go on: " + noRoom.Why, Reason: noRoom.Why, Harmless: !ran, Limit: 1, alone: true}
	}
	wait := &WaitError{Until: time.Now().Add(noRoom.Retry), Why: noRoom.Why, Harmless: !ran, expected: noRoom.Until, capped: true}
	if ran && noRoom.Exhausted && !crowded {
		wait.Limit, wait.Reason = maxCuts, "over_budget: a cap cut its turn short three times; raise the cap, and replay the mail"
	}
	return wait
}

// nameCharge names the call by which a program reports what it spent.
const nameCharge = "charge"

// charging adds charge to a program's calls. It is not one of the seat's tools, because what was spent counts also
// after a question or a fence. A program makes one call at a time.
type charging struct {
	Calls
	noRoom *meter.NoRoomError // set once charge has answered false
}

// Call implements Calls.
func (c *charging) Call(ctx context.Context, id, name string, args json.RawMessage) (json.RawMessage, error) {
	attempt := meter.From(ctx)
	if name != nameCharge && c.noRoom != nil {
		return nil, errcode.New(errcode.OverBudget, "%s refused: %v", name, c.noRoom)
	}
	if name != nameCharge || attempt == nil {
		return c.Calls.Call(ctx, id, name, args)
	}
	spent, err := budget.ParseCharge(args)
	if err != nil {
		return nil, tool.Refuse(name, "%w", err)
	}
	if err := attempt.Charge(ctx, spent); err != nil && !errors.As(err, &c.noRoom) {
		return nil, err
	}
	if err := c.Fence(); errors.Is(err, ErrFenced) {
		return nil, err
	}
	return json.Marshal(map[string]bool{"room": c.noRoom == nil})
}

// blame attributes the failure of a program that was told to stop to the cap.
func (c *charging) blame(err error) error {
	if c.noRoom == nil {
		return err
	}
	return errors.Join(err, c.noRoom)
}
