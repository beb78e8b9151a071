package model

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/chatstyle"
	"github.com/seat-tenure/tenure/internal/agent/llm/toolresult"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// recordAnswer adds one request to the record.
func (r *modelRun) recordAnswer(ctx context.Context, began time.Time, answer llm.ChatMessage, microUSD int64, err error) {
	recorder := steps.From(ctx)
	if recorder == nil {
		return
	}
	s := events.TurnStep{Kind: events.StepAnswer, At: began, Took: events.MillisOf(time.Since(began)), Model: r.model}
	if u := answer.Usage; u != nil && u.Reported {
		s.Usage = events.Usage{Input: u.Input, Cached: u.Cached, Output: u.Output, MicroUSD: microUSD}
	} else if u != nil {
		s.Usage.Unreported = 1
	}
	switch {
	case err != nil:
		s.Error = err.Error()
	case len(answer.Calls) > 0:
		s.Message, _ = json.Marshal(answer) // it was decoded from JSON
		fallthrough
	default:
		s.Text, s.Calls = answer.Content, len(answer.Calls)
	}
	if r.reviewing {
		if s.Kind, s.Message, s.Calls = events.StepReview, nil, 0; len(answer.Calls) > 0 {
			s.Output = json.RawMessage(answer.Calls[0].Function.Arguments)
		}
	}
	recorder.Add(s)
}

// replay adds to the conversation what earlier attempts have got done. It returns their last answer if nothing had
// followed it yet.
func (r *modelRun) replay(taken []events.TurnStep) (last *llm.ChatMessage, err error) {
	for len(taken) > 0 {
		s, answer := taken[0], llm.ChatMessage{Role: llm.Assistant, Content: taken[0].Text}
		switch {
		case s.Calls > 0:
			results, err := replayCalls(&answer, s, taken[1:1+s.Calls])
			if err != nil {
				return nil, err
			}
			r.took(answer, results)
			taken = taken[1+s.Calls:]
		case len(taken) == 1:
			return &answer, nil
		default:
			if taken[1].Kind == events.StepObjection {
				r.reviews++
			} else {
				r.corrections++
			}
			r.told(answer, taken[1].Text)
			taken = taken[2:]
		}
		r.rounds++
	}
	return nil, nil
}

var errDamagedSteps = errors.New("the recorded steps of the last attempt do not fit together")

// replayCalls decodes an answer with calls, and returns their results in its order. Steps are in the order in which
// calls ended.
func replayCalls(answer *llm.ChatMessage, s events.TurnStep, made []events.TurnStep) (results []llm.ChatMessage, err error) {
	if json.Unmarshal(s.Message, answer) != nil || len(answer.Calls) != len(made) {
		return nil, errDamagedSteps
	}
	made = slices.Clone(made)
	for i, c := range answer.Calls {
		at := slices.IndexFunc(made, func(m events.TurnStep) bool { return m.CallID == c.ID && m.Tool == c.Function.Name })
		if at < 0 {
			return nil, errDamagedSteps
		}
		results, made = append(results, resultOf(c.ID, made[at].Output, made[at].Error)), slices.Delete(made, at, at+1)
		args, _ := runner.ArgsObject(json.RawMessage(c.Function.Arguments))
		answer.Calls[i].Function.Arguments = string(args)
	}
	return results, nil
}

// resultOf returns what the model reads of a call.
func resultOf(id string, value json.RawMessage, failure string) llm.ChatMessage {
	result := llm.ChatMessage{Role: llm.Tool, CallID: id}
	if failure == "" || len(value) > 0 { // a browser shows the page on which it failed
		result.Content, result.Images = toolresult.SplitBinary(value)
	}
	if failure != "" {
		result.Content = "error: " + runner.Clip(failure, runner.MaxWhy)
	}
	if failure != "" && len(value) > 0 && chatstyle.Waits(result.Content) { // a server's error may repeat a customer's words
		result.Content = "error: the tool says: " + runner.Clip(failure, runner.MaxWhy)
	}
	return result
}

// hopeless reports whether a run that failed with err would fail again if it were resumed: the model got nowhere, or
// its endpoint refuses the steps that it was given.
func (r *modelRun) hopeless(ctx context.Context, err error) bool {
	if err == nil || ctx.Err() != nil || errors.Is(err, runner.ErrFenced) || errors.Is(err, runner.ErrAsked) {
		return false
	}
	if !r.unanswered {
		return true
	}
	return rejected(err) && !errors.As(err, new(*runner.WaitError)) && r.resumed && !r.begun
}
