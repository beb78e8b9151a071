package steps

import (
	"bytes"
	"context"
	"encoding/json"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/aggregates/job"
	"github.com/seat-tenure/tenure/events"
)

// replayNote begins a part of a server's result that tool.Earlier has taken from an earlier attempt. The steps of releases up to 0.6.0 have no other mark of that.
const replayNote = "An earlier attempt at this work made this call at "

// Replayed reports whether a step is a call that only got the result of an earlier one.
func Replayed(s events.TurnStep) bool {
	if s.Outcome != string(events.CallMade) {
		return false
	}
	if s.Replayed || !bytes.Contains(s.Output, []byte(replayNote)) {
		return s.Replayed
	}

	var result struct{ Content []struct{ Text string } }
	_ = json.Unmarshal(s.Output, &result) // any other form is no replay

	// A single part may be an API's echo of a customer's words. Releases up to 0.6.0 put the note first.
	n := len(result.Content)

	return n > 1 && (strings.HasPrefix(result.Content[n-1].Text, replayNote) || strings.HasPrefix(result.Content[0].Text, replayNote))
}

// asListed turns a step that only got an earlier attempt's result into a refusal, so that one refund does not read as two.
// Unless it finds the earlier step, this one has to stand for the call.
func (r Reader) asListed(ctx context.Context, q CallQuery, c Call) Call {
	q.Outcomes = nil
	if !q.wants(c) || !Replayed(c.Step) { // which spares the read
		return c
	}

	attempts, _ := r.Work(ctx, q.Handle, c.Conversation, c.WorkKey) // in doubt, the call is listed twice
	c.Step = AsShown(attempts, c)

	return c
}

// AsShown returns the step of a call, or a refusal in its place if it only got the result of an earlier one among the attempts.
// In a turn that a job has resumed, the earlier one is in the turn that suspended. The repeat of one of our own tools, such as
// send, needs no earlier step: the seat's memory has the first call, and lists the repeat as refused too.
func AsShown(attempts []Attempt, c Call) events.TurnStep {
	resumed := slices.ContainsFunc(c.EventIDs, func(id string) bool { return strings.HasSuffix(id, job.FinishedID("")) })
	own := c.Step.Replayed && !strings.Contains(c.Step.Tool, "__")
	if Replayed(c.Step) && (own || resumed || recordedBefore(attempts, c)) {
		c.Step.Outcome = string(events.CallRefused)
		c.Step.Error = events.WhyReplayed
	}

	return c.Step
}

// recordedBefore reports whether an attempt before that of c has a step for it. If c is the nth of equal calls, that takes n steps.
func recordedBefore(attempts []Attempt, c Call) bool {
	most := 0
	for _, a := range attempts {
		equal := slices.DeleteFunc(slices.Clone(a.Steps), func(s events.TurnStep) bool {
			return s.Tool != c.Step.Tool || s.Outcome != c.Step.Outcome || !bytes.Equal(s.Input, c.Step.Input)
		})
		if a.Run == c.Run {
			i := slices.IndexFunc(equal, func(s events.TurnStep) bool { return s.Number == c.Step.Number })
			return i >= 0 && i < most
		}
		most = max(most, len(equal))
	}

	return false
}
