package runner

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/lib/health"
)

// Calls does a runner's tool calls. The turn implements it: it checks the fence
// before each call and notes what reached outside.
type Calls interface {
	// Call does one call. An error that is ErrFenced ends the run as fenced; any
	// other error is told to the program, which may go on.
	Call(ctx context.Context, id, tool string, args json.RawMessage) (json.RawMessage, error)
	// Fence returns an ErrFenced when the seat is not this tenure's any more. A runner asks before
	// work that no call announces.
	Fence() error
	// Suspended reports whether the turn has asked a seat or for a job, and so may make no more calls.
	Suspended() bool

	// FenceOfTenure is Fence, except that it stays open when the turn suspends.
	FenceOfTenure() error
	// AwaitsJob reports whether the turn has asked for a job.
	AwaitsJob() bool
	// ExpectModel says that a model chooses the attempt's calls, so that a request for an open job joins that job. No call may
	// be under way.
	ExpectModel()
	// ListedTools says that a program has asked for the tools, as it does for a model. No call may be under way.
	ListedTools()
	// Acted says that the agent may have acted outside with a tool of its own, such as its shell. The attempt then counts as
	// one of a runner with acts_outside.
	Acted()
}

// ArgsObject returns the arguments of a call as a JSON object, which tools and endpoints need. For null it returns an empty
// one. For anything else that is not an object it does so too, and reports false.
func ArgsObject(args json.RawMessage) (_ json.RawMessage, is bool) {
	var o map[string]json.RawMessage
	if err := json.Unmarshal(args, &o); o == nil || err != nil {
		return json.RawMessage(`{}`), err == nil
	}
	return args, true
}

// CallOutcome returns what became of a call that returned err.
func CallOutcome(err error) events.CallOutcome {
	var unheard *tool.UnheardError
	switch {
	case err == nil:
		return events.CallMade
	case errors.As(err, &unheard):
		return events.CallUnknown
	case errcode.Of(err) != nil:
		return events.CallRefused
	default:
		return events.CallFailed
	}
}

// CallStep returns a call that has just ended as a step of its turn's record.
func CallStep(began time.Time, id, name string, args, value json.RawMessage, err error) events.TurnStep {
	s := events.TurnStep{
		Kind: events.StepCall, At: began, Took: events.MillisOf(time.Since(began)), CallID: id, Tool: name, Input: args, Output: value,
		Outcome: string(CallOutcome(err)),
	}
	if err != nil {
		s.Error = err.Error()
	}
	if failed, ok := errors.AsType[*health.Error](err); ok {
		s.Text = failed.Request // not in Error, which a resumed attempt and a rehearsal show to the model
	}
	if refused := errcode.Of(err); refused != nil {
		s.Refusal = string(refused.Code)
	} else if failed, ok := errors.AsType[*tool.ResultError](err); ok {
		s.Output = failed.Result
	}

	return s
}
