package turn

import (
	"context"
	"encoding/json"

	"github.com/seat-tenure/tenure/internal/agent/tool"
)

// nameListTools names the call by which a program asks for the seat's tools.
const nameListTools = "list_tools"

// programCalls does the calls of one turn of a program.
type programCalls struct {
	charging
	tools []tool.Tool
	files *fetchedFiles // nil unless the agent is a service
}

func callsOfProgram(req Request, calls Calls) *programCalls {
	return &programCalls{charging: charging{Calls: calls}, tools: req.Tools}
}

// answer makes a call, and returns its result line and its error. run is "" unless the program is multiplexed.
func (c *programCalls) answer(ctx context.Context, run string, l Line) (result []byte, err error) {
	var value json.RawMessage
	switch {
	case l.Tool == nameListTools:
		value, err = listTools(c.tools)
	case l.Tool == nameFetchAttachment && c.files != nil:
		value, err = c.files.fetch(ctx, l.Args)
	case l.Tool == tool.NameConfirm:
		value, err = c.confirm(ctx, l)
	default:
		value, err = c.Call(ctx, l.ID, l.Tool, l.Args)
	}
	return encodeResult(run, l.ID, value, err, c.Suspended()), err
}

// listTools describes tools as a model runner does, so that a program can pass them on to any provider.
func listTools(tools []tool.Tool) (json.RawMessage, error) {
	type described struct {
		Name        string `json:"name"`
		Description string `json:"description"`
		InputSchema any    `json:"input_schema"`
	}
	list := struct {
		Tools        []described `json:"tools"`
		Instructions string      `json:"instructions,omitempty"`
	}{[]described{}, tool.Instructions(tools)}
	for _, f := range functionsOf(tools) {
		list.Tools = append(list.Tools, described{f.Name, f.Description, f.Parameters})
	}
	return json.Marshal(list)
}
