package turn

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/lib/retry"
)

// archived reports whether the call that ctx is for needs an attestation.
func (c *fencedCalls) archived(ctx context.Context) bool {
	return c.jobs != nil && rules.From(ctx).Archive != nil
}

// attest returns nil once the log has the call's attestation, or if it needs none. After an error the call must not be made.
//
// It comes before the call's row in the seat's memory. So a successor never hears of a call that stopped here, and the row
// stays the last write before the call, which fences and takings rely on.
func (c *fencedCalls) attest(ctx context.Context, call events.OutsideCall) error {
	if !c.archived(ctx) {
		return nil
	}

	v := rules.From(ctx)
	err := c.tryAttest(ctx, call, v)
	if err != nil && v.Approved { // its job takes the approval back while the tenure lasts, and does the waiting
		return &job.UnsentError{Run: call.Run, Number: call.Number, Err: err}
	}
	for unanswered(err) && !errors.Is(err, runner.ErrFenced) && retry.Sleep(ctx, readAgain) {
		err = c.tryAttest(ctx, call, v)
	}
	if err == nil {
		return nil
	}

	c.conclude(ctx, call, events.CallRefused) // the attestation may have been stored
	if errors.Is(err, runner.ErrFenced) {
		return err
	}

	return tool.Refuse(call.Tool, "the call was not made, because it could not be attested: %w", err)
}

func (c *fencedCalls) tryAttest(ctx context.Context, call events.OutsideCall, v rules.Verdict) error {
	ctx, cancel := context.WithTimeout(ctx, electionFor)
	defer cancel()
	err := c.jobs.Attest(ctx, call.Run, call.Number, call.Tool, v)
	return cmp.Or(c.fence(), err)
}

// conclude stores the outcome of an attested call. It waits out an election, but hardly outlasts the turn. If it gives up,
// the outcome stays unknown.
func (c *fencedCalls) conclude(ctx context.Context, call events.OutsideCall, outcome events.CallOutcome) {
	if !c.archived(ctx) || outcome == events.CallUnknown {
		return
	}

	writing, cancel := context.WithTimeout(context.WithoutCancel(ctx), electionFor)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { time.AfterFunc(lastFor, cancel) })
	defer stop()

	err := c.jobs.Conclude(writing, call.Run, call.Number, outcome)
	for unanswered(err) && retry.Sleep(writing, readAgain) {
		err = c.jobs.Conclude(writing, call.Run, call.Number, outcome)
	}
	if err != nil {
		c.log.Warn("call_not_concluded", "tool", call.Tool, "outcome", outcome, keyErr, err, "do", "nothing: the archive shows the call's outcome as unknown")
	}
}

// concluding runs conclude beside the caller's own write, and returns what waits for it.
func (c *fencedCalls) concluding(ctx context.Context, call events.OutsideCall, outcome events.CallOutcome) (wait func()) {
	var writing sync.WaitGroup
	if c.archived(ctx) {
		writing.Go(func() { c.conclude(ctx, call, outcome) })
	}
	return writing.Wait
}

// doAttested makes a call that the archive keeps although the seat's memory does not, such as an approved one that only reads.
func (c *fencedCalls) doAttested(ctx context.Context, t tool.Tool, args json.RawMessage) (json.RawMessage, error) {
	call, err := c.admit(ctx, events.OutsideCall{Run: c.turn.Run, Tool: t.Name})
	if err != nil {
		return nil, err
	}

	value, outcome, err := c.do(ctx, t, t.Name, args, nil)
	c.conclude(ctx, call, outcome)
	return value, err
}
