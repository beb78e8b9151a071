package program

import (
	"context"
	"encoding/json"
	"errors"
	"sync/atomic"

	"github.com/seat-tenure/tenure/aggregates/budget"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/journal"
)

// programCalls does the calls of one turn of a program.
type programCalls struct {
	charging
	tools   []tool.Tool
	journal *journal.Journal // nil for none
	files   *fetchedFiles    // nil unless the agent is a service

	rehearsed bool // Calls has the recorded results of all calls, also of those that are no tools of the seat
}

func callsOfProgram(req runner.Request, calls runner.Calls) *programCalls {
	return &programCalls{charging: charging{Calls: calls}, tools: req.Tools, journal: req.Journal, rehearsed: req.Rehearsed}
}

// answer makes a call, and returns its result line and its error. run is "" unless the program is multiplexed.
func (c *programCalls) answer(ctx context.Context, run string, l Line) (result []byte, err error) {
	var value json.RawMessage
	switch {
	case c.rehearsed && l.Tool != tool.NameConfirm:
		value, err = c.Call(ctx, l.ID, l.Tool, l.Args)
	case l.Tool == tool.NameListTools:
		c.ListedTools()
		value, err = c.listedTools()
	case l.Tool == tool.NameStep:
		value, err = c.step(ctx, l.Args)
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
	for _, f := range runner.FunctionsOf(tools) {
		list.Tools = append(list.Tools, described{f.Name, f.Description, f.Parameters})
	}

	return json.Marshal(list)
}

// charging adds charge to a program's calls. It is not one of the seat's tools, because what was spent counts also
// after a question or a fence. A program makes one call at a time.
type charging struct {
	runner.Calls
	noRoom atomic.Pointer[meter.NoRoomError] // set once charge has answered false, or a cap has refused a request to the model
}

// Call implements runner.Calls.
func (c *charging) Call(ctx context.Context, id, name string, args json.RawMessage) (json.RawMessage, error) {
	attempt := meter.From(ctx)
	if err := c.overBudget(name); err != nil && name != tool.NameCharge {
		return nil, err
	}
	if name != tool.NameCharge || attempt == nil {
		return c.Calls.Call(ctx, id, name, args)
	}
	spent, err := budget.ParseCharge(args)
	if err != nil {
		return nil, tool.Refuse(name, "%w", err)
	}
	if err := attempt.Charge(ctx, spent); err != nil && !c.noteCap(err) {
		return nil, err
	}
	if err := c.Fence(); errors.Is(err, runner.ErrFenced) {
		return nil, err
	}

	return json.Marshal(map[string]bool{"room": c.noRoom.Load() == nil})
}

// overBudget returns the refusal of a call once a budget has had no room, and nil before.
func (c *charging) overBudget(name string) error {
	if noRoom := c.noRoom.Load(); noRoom != nil {
		return errcode.New(errcode.OverBudget, "%s refused: %v", name, noRoom)
	}
	return nil
}

// noteCap reports whether err says that a budget has no room. Further calls are then refused.
func (c *charging) noteCap(err error) bool {
	noRoom, is := errors.AsType[*meter.NoRoomError](err)
	if is {
		c.noRoom.Store(noRoom)
	}

	return is
}

// blame attributes the failure of a program that was told to stop to the cap.
func (c *charging) blame(err error) error {
	if noRoom := c.noRoom.Load(); noRoom != nil {
		return errors.Join(err, noRoom)
	}
	return err
}
