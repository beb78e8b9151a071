package program

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// nameStep names the call by which a program records a value of its own, or asks for the one on record.
const nameStep = "step"

// step answers that call. Without a journal nothing is on record, so the program finds each value anew.
func (c *programCalls) step(ctx context.Context, args json.RawMessage) (json.RawMessage, error) {
	var asked struct {
		Name  string          `json:"name"`
		Value json.RawMessage `json:"value"`
	}
	switch {
	case json.Unmarshal(args, &asked) != nil || asked.Name == "" || len(asked.Name) > runner.MaxToolName:
		return nil, tool.Refuse(nameStep, "name: write a text of 1 to %d bytes", runner.MaxToolName)
	case len(asked.Value) > steps.MaxValue:
		return nil, tool.Refuse(nameStep, "value: it has %d bytes, and the limit is %d; record a smaller one, such as a file's name", len(asked.Value), steps.MaxValue)
	}

	defer c.journal.Acted()                                         // the program may have acted to get the value
	named, _ := json.Marshal(map[string]string{"name": asked.Name}) // texts always encode
	question := tool.SameCall(nameStep, named)
	if asked.Value != nil {
		c.journal.Record(question, events.TurnStep{Kind: events.StepValue, Tool: nameStep, Input: named, Output: asked.Value})
		c.journal.Sync(ctx)
	} else if s, found := c.journal.Replay(question); found {
		return json.Marshal(map[string]json.RawMessage{"value": s.Output})
	}

	return json.RawMessage(`{}`), nil
}

// listedTools returns the tools as the first attempt had them, since they are part of each request to the model.
func (c *programCalls) listedTools() (json.RawMessage, error) {
	question := tool.SameCall(nameListTools, nil)
	if s, found := c.journal.Replay(question); found {
		return s.Output, nil
	}

	list, err := listTools(c.tools)
	if err == nil {
		c.journal.Record(question, events.TurnStep{Kind: events.StepValue, Tool: nameListTools, Output: list})
	}

	return list, err
}
