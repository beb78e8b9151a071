package program

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// confirm makes the call that a line names. It counts as a person's word that the call is no repeat.
func (c *programCalls) confirm(ctx context.Context, l Line) (json.RawMessage, error) {
	var named struct {
		Tool string          `json:"tool"`
		Args json.RawMessage `json:"args"`
	}
	if json.Unmarshal(l.Args, &named) != nil || named.Tool == "" || named.Args == nil {
		return nil, tool.Refuse(tool.NameConfirm, "give the tool and the args of the call to make")
	}

	var text string
	if json.Unmarshal(named.Args, &text) == nil {
		named.Args = json.RawMessage(text)
	}
	if _, is := runner.ArgsObject(named.Args); !is {
		return nil, tool.Refuse(tool.NameConfirm, "args: they are not a JSON object")
	}

	return c.Call(tool.Confirmed(ctx), l.ID, runner.Clip(named.Tool, runner.MaxToolName), named.Args)
}
