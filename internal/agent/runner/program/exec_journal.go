package program

import (
	"context"
	"encoding/json"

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
