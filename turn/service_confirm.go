package turn

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/tool"
)

type confirmArgs struct {
	Tool string `json:"tool" jsonschema:"the tool whose call was refused"`
}

// confirmTool only describes the call to a model. programCalls.confirm does it.
var confirmTool = tool.New(tool.NameConfirm, "Allows you to repeat one call that was refused because an earlier attempt may have made it. "+
	"Use it only if you are sure that this would not do the same thing twice. Then repeat the call unchanged.",
	false, func(context.Context, tool.Call, confirmArgs) (any, error) { return struct{}{}, nil })

// requireConfirmation keeps a service from repeating the calls of earlier attempts by accident.
func (c *programCalls) requireConfirmation(a *asking) {
	fenced, ok := a.Calls.(*fencedCalls)
	if !ok {
		return
	}

	c.earlier = fenced.earlier
	c.earlier.RequireConfirmation()
	if len(fenced.turn.Before) > 0 {
		c.tools = append(slices.Clip(c.tools), confirmTool)
	}
}

// confirm does nothing for a program, which needs no confirmation. So the same agent runs either way.
func (c *programCalls) confirm(raw json.RawMessage) (json.RawMessage, error) {
	var args confirmArgs
	if json.Unmarshal(raw, &args) != nil || !slices.ContainsFunc(c.tools, func(t tool.Tool) bool { return t.Name == args.Tool }) {
		return nil, tool.Refuse(tool.NameConfirm, "tool: give the name of the tool whose call was refused")
	}

	if c.earlier != nil {
		c.earlier.Confirm(args.Tool)
	}

	return json.RawMessage(`{"next":"repeat the call unchanged"}`), nil
}

// expectModel gives the rest of the attempt the guards against a model's repeats. No call may be under way.
func (a *asking) expectModel() {
	if c, ok := a.Calls.(*fencedCalls); ok {
		c.turn.Rewords = true
		c.earlier.ExpectRewording()
	}
}
