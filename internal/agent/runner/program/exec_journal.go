package program

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// step answers the call tool.NameStep. Without a journal nothing is on record, so the program finds each value anew.
func (c *programCalls) step(ctx context.Context, args json.RawMessage) (json.RawMessage, error) {
	var asked struct {
		Name  string          `json:"name"`
		Value json.RawMessage `json:"value"`
	}
	switch {
	case json.Unmarshal(args, &asked) != nil || asked.Name == "" || len(asked.Name) > runner.MaxToolName:
		return nil, tool.Refuse(tool.NameStep, "name: write a text of 1 to %d bytes", runner.MaxToolName)
	case len(asked.Value) > steps.MaxValue:
		return nil, tool.Refuse(tool.NameStep, "value: it has %d bytes, and the limit is %d; record a smaller one, such as a file's name", len(asked.Value), steps.MaxValue)
	}

	named, _ := json.Marshal(map[string]string{"name": asked.Name}) // texts always encode
	question := tool.SameCall(tool.NameStep, named)
	if asked.Value != nil { // also at a cap, since the program may have acted to get the value
		c.journal.Record(question, events.TurnStep{Kind: events.StepValue, Tool: tool.NameStep, Input: named, Output: asked.Value})
		c.journal.Trust()
		c.journal.Sync(ctx)

		return json.RawMessage(`{}`), nil
	}

	s, found := c.journal.Replay(question)
	if !found {
		return json.RawMessage(`{}`), c.overBudget(tool.NameStep)
	}
	c.journal.Trust()

	return json.Marshal(map[string]json.RawMessage{"value": s.Output})
}

// listedTools returns the tools as the first attempt had them, since they are part of each request to the model.
func (c *programCalls) listedTools() (json.RawMessage, error) {
	question := tool.SameCall(tool.NameListTools, nil)
	if s, found := c.journal.Replay(question); found {
		return s.Output, nil
	}

	list, err := listTools(c.tools)
	if err == nil {
		c.journal.Record(question, events.TurnStep{Kind: events.StepValue, Tool: tool.NameListTools, Output: list})
	}

	return list, err
}

// catchUpFor is how long a new call waits for the program to repeat the calls from before its last wait.
const catchUpFor = 5 * time.Second

// answerHeld answers the calls that the program has made, in their order. But after a wait, its parallel branches start anew, and one may
// overtake the others. Its new call is held until those have got their results. Else it would pass for a repeat in other words, or
// end the turn before they have.
func (t *talk) answerHeld(ctx context.Context) (_ verdict, over bool) {
	for {
		i := slices.IndexFunc(t.held, func(l Line) bool { return t.impatient || !t.calls.ahead(l) })
		if i < 0 {
			break
		}

		l := t.held[i]
		t.held = slices.Delete(t.held, i, i+1)
		if v, over := t.answer(ctx, l); over {
			return v, true
		}
	}

	if len(t.held) > 0 && t.patience == nil {
		t.patience = time.After(catchUpFor)
	}
	t.impatient = t.impatient || len(t.held) >= maxHeld

	return verdict{}, false
}

// maxHeld bounds the calls that answerHeld keeps in memory.
const maxHeld = 256

// ahead is journal.Journal.Ahead for a line. Only the seat's tools can be held: a step may be on the way to a call that has waited.
func (c *programCalls) ahead(l Line) bool {
	return c.journal != nil && slices.ContainsFunc(c.tools, func(t tool.Tool) bool { return t.Name == l.Tool }) && c.journal.Ahead(tool.SameCall(l.Tool, l.Args))
}

// answer makes a call and writes its result. A program with a journal gets none if the call has to wait: it is ended, and a later
// run gets that result.
func (t *talk) answer(ctx context.Context, l Line) (_ verdict, over bool) {
	stop := context.AfterFunc(ctx, func() { endIfStopped(ctx, t.child, farewellFenced) })
	result, err := t.calls.answer(ctx, "", l)
	stop()

	switch {
	case errors.Is(err, runner.ErrFenced):
		return verdict{farewell: farewellFenced, err: func(Trace) error { return err }}, true
	case t.calls.journal != nil && t.calls.AwaitsJob():
		return verdict{farewell: farewellFenced}, true
	case ctx.Err() != nil || !t.child.Write(ctx, result):
		return t.stopped(ctx), true
	}

	return verdict{}, false
}
