package program

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

type confirmArgs struct {
	Tool string `json:"tool" jsonschema:"the tool whose call was refused"`
	Args string `json:"args" jsonschema:"its arguments, as the text of a JSON object"` // some providers reject an object without properties
}

// confirmTool only describes the call to a model. programCalls.confirm does it.
var confirmTool = tool.New(tool.NameConfirm, "Makes a call that was refused because an earlier attempt may have made it. "+
	"Use it only if you are sure that this would not do the same thing twice.",
	false, func(context.Context, tool.Call, confirmArgs) (any, error) { return struct{}{}, nil })

// requireConfirmation keeps a service from repeating the calls of earlier attempts by accident.
func (c *programCalls) requireConfirmation() {
	if c.RequireConfirmation() {
		c.tools = append(slices.Clip(c.tools), confirmTool)
	}
}

// confirm makes the call that a line names. A program may use it too, so the same agent runs either way.
func (c *programCalls) confirm(ctx context.Context, l Line) (value json.RawMessage, err error) {
	var named struct {
		Tool string          `json:"tool"`
		Args json.RawMessage `json:"args"`
	}
	if json.Unmarshal(l.Args, &named) != nil || named.Tool == "" || named.Args == nil {
		return nil, tool.Refuse(tool.NameConfirm, "give the tool and the args of the call that was refused")
	}

	var text string
	if json.Unmarshal(named.Args, &text) == nil {
		named.Args = json.RawMessage(text)
	}
	if _, is := runner.ArgsObject(named.Args); !is {
		return nil, tool.Refuse(tool.NameConfirm, "args: they are not a JSON object")
	}

	c.Confirmed(func() { value, err = c.Call(ctx, l.ID, runner.Clip(named.Tool, runner.MaxToolName), named.Args) })

	return value, err
}
