package steps

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// replayNote begins a server's result that tool.Earlier has taken from an earlier attempt. Stored steps have no other mark of that.
const replayNote = "An earlier attempt at this work made this call at "

func replayed(s events.TurnStep) bool {
	if s.Outcome != string(events.CallMade) || !bytes.Contains(s.Output, []byte(replayNote)) {
		return false
	}

	var result struct{ Content []struct{ Text string } }
	_ = json.Unmarshal(s.Output, &result) // any other form is no replay

	// A single part may be an API's echo of a customer's words.
	return len(result.Content) > 1 && strings.HasPrefix(result.Content[0].Text, replayNote)
}

// asListed turns a step that only got an earlier attempt's result into a refusal, so that one refund does not read as two.
// Unless it finds the earlier step, this one has to stand for the call.
func (r Reader) asListed(ctx context.Context, handle string, c Call) Call {
	if !replayed(c.Step) {
		return c
	}

	original := func(s events.TurnStep) bool {
		return s.Tool == c.Step.Tool && s.Outcome == string(events.CallMade) && bytes.Equal(s.Input, c.Step.Input) && !replayed(s)
	}
	attempts, _ := r.Work(ctx, handle, c.Conversation, c.WorkKey) // in doubt, the call is listed twice
	for _, a := range attempts {
		if a.Began.Before(c.Began) && slices.ContainsFunc(a.Steps, original) {
			c.Step.Outcome = string(events.CallRefused)
			c.Step.Error = "an earlier attempt made this call, and the agent got its result"
		}
	}

	return c
}
