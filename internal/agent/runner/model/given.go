package model

import (
	"context"
	"encoding/json"
	"slices"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/runner"
)

// Given returns a runner that does not ask the model, because the turn's rounds are known. It only builds what later turns
// read of this one. Of the rounds' calls, only those of the tools in repeated are made, and get new results.
func (m Model) Given(rounds []events.TurnStep, repeated []string) runner.Runner {
	return givenRounds{m, rounds, repeated}
}

// givenRounds is a Model whose answers and results are known.
type givenRounds struct {
	Model
	rounds   []events.TurnStep
	repeated []string
}

// Run implements runner.Runner.
func (g givenRounds) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	run := &modelRun{Model: g.Model, req: req}
	if err := run.open(ctx); err != nil {
		return runner.Reply{}, err
	}
	rounds := slices.Clone(g.rounds)
	for i, s := range rounds {
		if s.Kind == events.StepCall && s.Outcome == string(events.CallMade) && slices.Contains(g.repeated, s.Tool) {
			value, err := calls.Call(ctx, s.CallID, s.Tool, s.Input)
			rounds[i] = runner.CallStep(s.At, s.CallID, s.Tool, s.Input, value, err)
		}
	}
	last, err := run.replay(rounds)
	if err != nil {
		return runner.Reply{}, err
	}
	reply := runner.Reply{JSON: json.RawMessage("null"), Messages: storedMessages(run.said)}
	err = runner.ErrAsked
	if last != nil {
		reply = runner.InWords(last.Content)
		err = nil
	}
	if run.past != nil {
		req.Recording.Exchange = run.exchange(reply, err)
	}

	return reply, err
}
