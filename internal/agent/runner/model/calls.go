package model

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// NoSuchTool begins the error of a model's call of a tool that it was not offered. Records keep it, so its words must stay.
const NoSuchTool = "there is no tool "

// maxParallelCalls is how many calls of one turn are under way at once.
const maxParallelCalls = 8

// callAll makes the calls that a model wants at once, and returns their results in the same order. An error ends the turn.
func (r *modelRun) callAll(ctx context.Context, calls []llm.FunctionCall) ([]llm.ChatMessage, error) {
	results := make([]llm.ChatMessage, len(calls))
	for _, step := range planCalls(calls, r.req.Tools) {
		err := inParallel(ctx, step, func(ctx context.Context, i int) (err error) {
			results[i], err = r.call(ctx, calls[i])
			args, _ := runner.ArgsObject(json.RawMessage(calls[i].Function.Arguments))
			calls[i].Function.Arguments = string(args) // endpoints refuse a conversation with other arguments
			return err
		})
		if err != nil {
			return nil, err
		}
	}
	return results, nil
}

// planCalls divides calls into steps, by their indexes. Neighbours that only read share a step. Any other call has its
// own, so a read sees what the calls before it did, and nothing of those after it. Questions and jobs come last, because
// they end the turn and would keep the others from being made.
func planCalls(calls []llm.FunctionCall, tools []tool.Tool) [][]int {
	var steps, last [][]int
	reading := false
	for i, c := range calls {
		var t tool.Tool
		if at := slices.IndexFunc(tools, func(t tool.Tool) bool { return t.Name == c.Function.Name }); at >= 0 {
			t = tools[at]
		}
		// Only servers say whether a tool reads. Some of ours write without reaching outside.
		reads := t.Hints != nil && !t.Recorded()
		switch {
		case tool.Asks(c.Function.Name) || t.Suspends(json.RawMessage(c.Function.Arguments)):
			last, reads = append(last, []int{i}), false
		case reads && reading:
			steps[len(steps)-1] = append(steps[len(steps)-1], i)
		default:
			steps = append(steps, []int{i})
		}
		reading = reads
	}
	return append(steps, last...)
}

// inParallel does the calls of one step, and waits for all of them. The first error or panic cancels the others.
func inParallel(ctx context.Context, step []int, call func(context.Context, int) error) error {
	if len(step) == 1 {
		return call(ctx, step[0])
	}
	var broke atomic.Pointer[runner.PanicError]
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxParallelCalls)
	for _, i := range step {
		group.Go(func() (err error) {
			defer func() {
				if p := recover(); p != nil {
					broke.CompareAndSwap(nil, &runner.PanicError{Value: p, Stack: debug.Stack()})
					err = broke.Load()
				}
			}()
			if ctx.Err() != nil {
				return context.Cause(ctx)
			}
			return call(ctx, i)
		})
	}
	err := group.Wait()
	if p := broke.Load(); p != nil {
		panic(p) // for the turn, which recovers it (B1)
	}
	return err
}

// call returns what the model reads of a call. An error ends the turn.
func (r *modelRun) call(ctx context.Context, c llm.FunctionCall) (llm.ChatMessage, error) {
	args := json.RawMessage(cmp.Or(c.Function.Arguments, "{}"))
	if !offers(r.req, c.Function.Name) {
		err := errcode.New(errcode.BadArguments, NoSuchTool+"%s", runner.Clip(c.Function.Name, runner.MaxToolName))
		steps.From(ctx).Add(runner.CallStep(time.Now(), c.ID, c.Function.Name, args, nil, err))
		return resultOf(c.ID, nil, err.Error()), nil
	}
	value, err := r.calls.Call(ctx, c.ID, c.Function.Name, args)
	switch {
	case errors.Is(err, runner.ErrFenced):
		return llm.ChatMessage{}, err
	case errors.Is(err, runner.ErrStuck):
		return llm.ChatMessage{}, fmt.Errorf("%s was stopped: %w", r.Model, err)
	case ctx.Err() != nil:
		return llm.ChatMessage{}, context.Cause(ctx)
	}
	s := runner.CallStep(time.Now(), c.ID, c.Function.Name, args, value, err) // as a resume would read it
	return resultOf(c.ID, s.Output, s.Error), nil
}
