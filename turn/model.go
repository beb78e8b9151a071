package turn

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/openai"
	"github.com/seat-tenure/tenure/tool"
)

// maxRounds is how often a model may call tools before it must be done.
const maxRounds = 24

// Model has a language model do the turn. The model reads what a program would, and calls tools until
// it answers without a call. That answer is the reply, as {"text": …}.
type Model struct {
	Chat    *openai.Chat  // nil: every turn fails, and says why
	Task    string        // what the model is to do, for every turn
	Review  string        // says what a good answer is, to a reviewer; "" for none
	Timeout time.Duration // of a whole run; 0 is DefaultTimeout
	Log     *slog.Logger  // nil: nothing is logged
}

var errNoModel = errors.New("this node has no language model: name one in the section chat of its node file or with `tenure run --chat-url`, or place the seat on nodes that have one")

// String names the model.
func (m Model) String() string {
	if m.Chat == nil {
		return "no model"
	}
	return "the model " + m.Chat.Model
}

// Check returns an error if this node has no language model.
func (m Model) Check(context.Context) error {
	if m.Chat == nil {
		return errNoModel
	}
	return nil
}

// Longest is how long Run may take.
func (m Model) Longest() time.Duration { return cmp.Or(m.Timeout, DefaultTimeout) + abandonFor }

// Run implements Runner. An *openai.LaterError means that the model's endpoint is not available.
func (m Model) Run(ctx context.Context, req Request, calls Calls) (Reply, error) {
	if m.Chat == nil {
		return Reply{}, errNoModel
	}
	begin, err := m.opening(req)
	if err != nil {
		return Reply{}, err
	}
	limit := cmp.Or(m.Timeout, DefaultTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errTimeout)
	defer cancel()
	run := &modelRun{Model: m, req: req, calls: guardRepeats(calls, req.Tools)}
	reply, err := run.converse(ctx, begin)
	if err != nil && errors.Is(context.Cause(ctx), errTimeout) {
		err = fmt.Errorf("%s was not done within %v: %w", m, limit, err)
	}
	return reply, err
}

// converse has the model call tools until it answers without a call.
func (r *modelRun) converse(ctx context.Context, said []openai.ChatMessage) (Reply, error) {
	functions := functionsOf(r.req.Tools)
	r.checkTools()
	begins, reviews := len(said), 0
	for range maxRounds {
		answer, err := r.answer(ctx, said, functions)
		if err != nil {
			return Reply{}, err
		}
		r.checkPrompt(said, answer.Usage)
		if len(answer.Calls) == 0 {
			if strings.TrimSpace(answer.Content) == "" && len(said) == begins {
				return Reply{}, fmt.Errorf("%s answered with neither text nor a call; its context may be too short for the turn", r.Model)
			}
			asked := said[1].Content
			if begins > 2 { // resumed
				asked += said[begins-1].Content
			}
			objection, err := r.objection(ctx, asked, answer.Content, reviews)
			if err != nil {
				return Reply{}, err
			}
			if objection == "" {
				return inWords(answer.Content), nil
			}
			reviews++
			said = append(said, answer, openai.ChatMessage{Role: openai.User, Content: "A reviewer objects: " + objection})
			continue
		}
		results := make([]openai.ChatMessage, len(answer.Calls))
		for _, i := range questionsLast(answer.Calls, r.req.Tools) {
			c := &answer.Calls[i]
			result, err := r.call(ctx, *c)
			if err != nil {
				return Reply{}, err
			}
			args, _ := object(json.RawMessage(c.Function.Arguments))
			c.Function.Arguments = string(args) // endpoints refuse a conversation with other arguments
			results[i] = openai.ChatMessage{Role: openai.Tool, CallID: c.ID, Content: result}
		}
		said = append(append(said, answer), results...)
		if err := r.calls.Fence(); errors.Is(err, errAsked) {
			return Reply{Messages: storedMessages(said)}, err
		}
	}
	return Reply{}, fmt.Errorf("%s called tools in %d rounds and was not done", r.Model, maxRounds)
}

// questionsLast returns the order in which to make the calls that a model wants at once. A question or a job ends the
// turn, and would keep the others from being made.
func questionsLast(calls []openai.FunctionCall, tools []tool.Tool) []int {
	var order, questions []int
	for i, c := range calls {
		suspends := func(t tool.Tool) bool {
			return t.Name == c.Function.Name && t.Suspends(json.RawMessage(c.Function.Arguments))
		}
		if c.Function.Name == tool.NameAsk || slices.ContainsFunc(tools, suspends) {
			questions = append(questions, i)
		} else {
			order = append(order, i)
		}
	}
	return append(order, questions...)
}

// call returns what the model reads of a call. An error ends the turn.
func (r *modelRun) call(ctx context.Context, c openai.FunctionCall) (string, error) {
	if !slices.ContainsFunc(r.req.Tools, func(t tool.Tool) bool { return t.Name == c.Function.Name }) {
		return "error: there is no tool " + clip(c.Function.Name, maxTool), nil
	}
	value, err := r.calls.Call(ctx, c.ID, c.Function.Name, json.RawMessage(cmp.Or(c.Function.Arguments, "{}")))
	switch {
	case errors.Is(err, ErrFenced):
		return "", err
	case errors.Is(err, errStuck):
		return "", fmt.Errorf("%s was stopped: %w", r.Model, err)
	case ctx.Err() != nil:
		return "", context.Cause(ctx)
	case err != nil:
		return "error: " + clip(err.Error(), maxWhy), nil
	}
	return withoutBinary(value), nil
}
