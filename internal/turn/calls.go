package turn

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/agent/tool/rules"
	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/health"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
)

// Limits of calls that reach outside.
const (
	maxOutside    = 128      // of one turn
	maxRecorded   = 64 << 10 // bytes of arguments, and of a value, that are recorded
	recordedFor   = 2 * time.Second
	maxRecordsFor = 1 << 20 // bytes of values, of one turn
)

// fencedCalls does a turn's calls, each behind the fence (F2). A call that reaches outside is recorded before
// it is made, so that a re-run knows of it, also if this node dies or loses the seat.
type fencedCalls struct {
	fence     func() error
	tools     *tool.Kit
	turn      *Turn
	earlier   *tool.Earlier
	memory    Memory // nil: nothing is recorded
	called    func(t tool.Tool, how events.CallOutcome, took time.Duration)
	health    health.Reporter
	outliving *outliving // nil: calls end with the tenure
	jobs      JobAttempt // nil: nothing is attested
	log       *slog.Logger
	underWay  []underWay // while there are any, no call acts
	// unlessTaken, if not nil, guards the record of a call's beginning.
	unlessTaken func(ctx context.Context, begin func() error) error

	outside atomic.Int64 // calls that were recorded
	kept    atomic.Int64 // bytes of their values
	denied  atomic.Bool  // it has asked again for a repeat that a person denied
	awaited atomic.Bool  // it has asked for a call that acts, although it may not

	mu   sync.Mutex
	past []tool.Past // guarded by mu
}

// made lists the calls that reached outside, or may have.
func (c *fencedCalls) made() []tool.Past {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.past)
}

// repeatable returns the open and the closed calls of TurnEnd.
func (c *fencedCalls) repeatable() (open, closed []tool.Past) {
	open, closed = c.earlier.Left()
	return open, append(closed, slices.DeleteFunc(c.made(), func(p tool.Past) bool { return p.Outcome != events.CallMade })...)
}

// Fence is Calls.Fence, whether or not the turn has suspended.
func (c *fencedCalls) Fence() error { return c.fence() }

// Call makes one call, as Calls.Call describes.
func (c *fencedCalls) Call(ctx context.Context, _, name string, args json.RawMessage) (json.RawMessage, error) {
	if err := c.fence(); err != nil {
		return nil, err
	}
	args, is := runner.ArgsObject(args)
	if !is { // else the record would say that it may have been made
		return nil, tool.Refuse(name, "nothing was done, because the arguments are not a JSON object: write them again")
	}
	t, found := c.tools.Find(name)
	ctx, suspends := t.Decide(ctx, args)
	verdict := rules.From(ctx)

	if suspends || verdict.Then != "" {
		if m := c.earlier.Made(ctx, t, args); m.Value != nil {
			return c.replay(ctx, m), nil
		}
	}
	if verdict.Then == company.Deny || (verdict.Then != "" && !suspends) {
		return c.deny(ctx, t, name, args, verdict)
	}
	if suspends && len(c.underWay) > 0 && acts(t, true) && !asksAtOnce(c.underWay, DoubtOf(ctx).Open) {
		return nil, c.awaitFormer()
	}
	if !found || !recorded(t, verdict) || c.memory == nil || suspends {
		evidence := found && !suspends && (verdict.Approved || recorded(t, verdict))
		if evidence && c.archived(ctx) {
			return c.doAttested(ctx, t, args)
		}
		value, _, err := c.do(ctx, t, name, args, nil)
		return value, err
	}

	return c.unlessRepeated(ctx, t, args)
}

// unlessRepeated makes a call that is recorded, unless the rule for repeats answers it.
func (c *fencedCalls) unlessRepeated(ctx context.Context, t tool.Tool, args json.RawMessage) (json.RawMessage, error) {
	call := events.OutsideCall{Run: c.turn.Run, Tool: t.Name, Same: tool.SameCall(t.Name, args), EventIDs: c.turn.mail(), Totals: rules.From(ctx).Totals}
	call.Wait, call.Thread = c.outliving.wait(t)

	m := c.earlier.Take(ctx, t, args)
	switch {
	case m.Value != nil:
		return c.replay(ctx, m), nil
	case m.Denied != nil:
		c.denied.Store(true)
		return nil, errcode.New(errcode.Denied, "%s refused: it may repeat an earlier call, and was denied: %s", t.Name, cmp.Or(m.Denied.Why, "no reason was given"))
	case len(c.underWay) > 0 && m.Again == nil && acts(t, false):
		return nil, c.awaitFormer()
	case len(m.Open) > 0: // the turn has no jobs, or a call beside this one has just taken the record
		return nil, errcode.New(errcode.OnRecord, "%s refused: it may repeat an earlier call of this work", t.Name)
	case m.Again != nil:
		call.Totals = nil // it has no second effect, and was charged the first time
		if p := m.Again; p.Scope != c.turn.Caller().Scope() {
			// On record for all the mail of that batch, so that none of the others takes the same call for its own.
			call.Repeats = &events.CallRepeat{WorkKey: p.Work, Nth: p.Nth, For: call.EventIDs}
			call.EventIDs = p.Mail
		}
	}

	return c.recordAndDo(ctx, t, call, args, m.Again != nil)
}

// replay answers a call with an earlier one's result.
func (c *fencedCalls) replay(ctx context.Context, m tool.Match) json.RawMessage {
	c.denied.CompareAndSwap(false, m.Confirmed) // if the agent needs the result, no retry brings it
	if !m.Unlisted {
		markReplayed(ctx)
	}

	return m.Value
}

// markReplayed notes for a call's step that an earlier call had the effect.
func markReplayed(ctx context.Context) {
	if replayed, ok := ctx.Value(replayedKey{}).(*bool); ok {
		*replayed = true
	}
}

// madeBefore reports whether an earlier attempt's equal call is known to have returned the same.
func (c *fencedCalls) madeBefore(ended events.CallReturned) bool {
	isFirst := func(p tool.Past) bool {
		return p.Same == ended.Same && p.Outcome == events.CallMade && bytes.Equal(p.Value, ended.Value)
	}

	return len(ended.Value) > 0 && slices.ContainsFunc(slices.Concat(c.turn.Open, c.turn.Before), isFirst)
}

// recordAndDo attests a call, records it in the seat's memory, and makes it. With again, it has an earlier call's ids.
func (c *fencedCalls) recordAndDo(ctx context.Context, t tool.Tool, call events.OutsideCall, args json.RawMessage, again bool) (json.RawMessage, error) {
	call, err := c.admit(ctx, call)
	if err != nil {
		return nil, err
	}

	call, err = c.begin(ctx, t, call, args)
	refused := events.CallReturned{OutsideCall: call, Outcome: events.CallRefused}
	if err != nil {
		if call.Wait > 0 && c.lost(ctx) != nil { // its beginning may be on record, and the next holder would wait for it
			c.end(ctx, refused, err)
		} else {
			c.conclude(ctx, call, events.CallRefused)
		}
		return nil, err
	}
	if err := c.fence(); err != nil { // the record may have taken long
		c.end(ctx, refused, err)
		return nil, err
	}
	if call.Wait == 0 {
		return c.doRecorded(ctx, t, call, args, again)
	}

	return c.outlive(ctx, t, call, args)
}

// deny answers a call that a rule stops. An earlier attempt may have made it, and have filled a total with that, so the
// agent is not simply told that it was refused.
func (c *fencedCalls) deny(ctx context.Context, t tool.Tool, name string, args json.RawMessage, verdict rules.Verdict) (json.RawMessage, error) {
	m := c.earlier.Match(ctx, t, args)
	if m.Value != nil {
		return c.replay(ctx, m), nil
	}

	c.called(t, events.CallRefused, 0)
	if m.Again != nil || slices.ContainsFunc(m.Open, func(p tool.Past) bool { return p.Same == tool.SameCall(name, args) }) {
		return nil, errcode.New(errcode.OnRecord, "an earlier attempt at this work may have made this call, and it is not made again: %s", verdict.Reason)
	}
	return nil, verdict.Refusal(name)
}

// doRecorded makes a call whose beginning is on record, and records what became of it.
func (c *fencedCalls) doRecorded(ctx context.Context, t tool.Tool, call events.OutsideCall, args json.RawMessage, again bool) (json.RawMessage, error) {
	value, outcome, err := c.do(ctx, t, t.Name, args, call.Repeats) // after a panic it is unknown what became of the call
	ended := events.CallReturned{OutsideCall: call, Outcome: outcome}
	if err == nil && len(value) <= maxRecorded && events.ValidData(value) == nil && c.kept.Add(int64(len(value))) <= maxRecordsFor {
		ended.Value = value
	}
	ended.Replayed = again && (c.madeBefore(ended) || tool.StartedJob(value)) // the earlier call's job was never stored
	if ended.Replayed {
		markReplayed(ctx)
	}
	c.end(ctx, ended, err)
	return value, err
}

// do has the tool do a call.
func (c *fencedCalls) do(ctx context.Context, t tool.Tool, name string, args json.RawMessage, of *events.CallRepeat) (value json.RawMessage, outcome events.CallOutcome, err error) {
	began := time.Now()
	ctx = c.announce(ctx, t)
	ctx, span := tracing.StartTool(ctx, t.Name)
	defer func() { span.End(callErrorType(outcome)) }()
	value, err = c.tools.Repeat(tool.WithFence(ctx, c.fence), name, args, of)
	outcome = runner.CallOutcome(err)
	c.called(t, outcome, time.Since(began))
	c.report(ctx, t, err)
	return value, outcome, err
}

// admit numbers a call, and attests it.
func (c *fencedCalls) admit(ctx context.Context, call events.OutsideCall) (events.OutsideCall, error) {
	call.Number = int(c.outside.Add(1))
	if call.Number > maxOutside && !tool.Asks(call.Tool) {
		return call, errcode.New(errcode.ManyCalls, "%s refused: this turn has made %d calls that reach outside, and may make no more; end the turn", call.Tool, maxOutside)
	}
	return call, c.attest(ctx, call)
}

// begin records a call that is about to be made. While the log does not answer it waits, for as long as the
// turn lasts.
func (c *fencedCalls) begin(ctx context.Context, t tool.Tool, call events.OutsideCall, args json.RawMessage) (events.OutsideCall, error) {
	call.Began = time.Now().UTC()
	if len(args) <= maxRecorded && events.ValidData(args) == nil {
		call.Args = args
	}
	if c.unlessTaken == nil {
		return c.memory.Calling(ctx, c.turn, call, t.Here)
	}
	err := c.unlessTaken(ctx, func() (err error) {
		call, err = c.memory.Calling(ctx, c.turn, call, t.Here)
		return err
	})
	if errors.Is(err, job.ErrTaken) {
		err = fmt.Errorf("%w: %w: %w", runner.ErrFenced, runner.ErrStoppedByPerson, err)
	}
	return call, err
}

// end records what became of a call. The agent waits briefly for the memory, and for the archive at most as long as an
// election takes.
func (c *fencedCalls) end(ctx context.Context, ended events.CallReturned, why error) {
	concluded := c.concluding(ctx, ended.OutsideCall, ended.Outcome)
	defer concluded()

	if why != nil {
		ended.Why = events.Shorten(why.Error(), runner.MaxWhy)
	}
	ended.Ended = time.Now().UTC()
	past := tool.Past{Tool: ended.Tool, Args: ended.Args, At: ended.Began, Outcome: ended.Outcome, Value: ended.Value, Why: ended.Why, Same: ended.Same}
	if ended.Outcome != events.CallRefused {
		c.mu.Lock()
		c.past = append(c.past, past)
		c.mu.Unlock()
	}
	if ended.Outcome == events.CallUnknown {
		c.earlier.Unheard(past)
	}
	if ended.Wait > 0 {
		c.recordLate(ctx, ended)
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), recordedFor)
	defer cancel()
	c.memory.Called(ctx, c.turn, ended)
}
