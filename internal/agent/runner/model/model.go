// Package model has the runner [Model], in which a language model calls the seat's tools until it answers. The package builds
// what the model reads, such as the history of its conversation, and fits that into the model's context.
package model

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltext"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// maxRounds is how often a model may call tools before it must be done.
const maxRounds = 24

// Model has a language model do the turn. The model reads what a program would, and calls tools until
// it answers without a call. That answer, without the model's reasoning, is the reply, as {"text": …}.
type Model struct {
	Chat    *llm.Chat       // nil: every turn fails, and says why
	Models  *provider.Chain // a model and its fallbacks; if set, it replaces Chat
	Task    string          // what the model is to do, for every turn
	Review  string          // says what a good answer is, to a reviewer; "" for none
	History int             // tokens of its conversation's earlier turns that it reads as messages; 0: memory has the last ten
	Timeout time.Duration   // of a whole run; 0 is DefaultTimeout
	Log     *slog.Logger    // nil: nothing is logged

	// ChatStyle has the model read messages as in a chat, in place of the JSON that a program reads. Both are stored
	// in the same form.
	ChatStyle bool
}

var errTimeout = errors.New("the runner's timeout passed")

var errNoModel = errors.New("this node has no language model: name one in the section chat of its node file or with `tenure run --chat-url`, or place the seat on nodes that have one")

// chain returns the models to ask, or nil if there is none.
func (m Model) chain() *provider.Chain {
	if m.Models != nil {
		return m.Models
	}
	return provider.Of(m.Chat)
}

// String names the model.
func (m Model) String() string {
	if m.chain() == nil {
		return "no model"
	}
	return "the model " + m.chain().String()
}

// Check returns an error if this node has no language model, or lacks its key.
func (m Model) Check(ctx context.Context) error {
	if m.chain() == nil {
		return errNoModel
	}
	return m.chain().Check(ctx)
}

// Traits implements runner.Runner.
func (m Model) Traits() runner.Traits {
	return runner.Traits{
		Name: m.String(), Longest: m.timeout() + runner.AbandonFor, UsesModel: true, Resumes: true,
		Check: m.Check, Instructions: m.Instructions, WithTask: m.WithTask, Rejected: rejected,
	}
}

func (m Model) timeout() time.Duration { return cmp.Or(m.Timeout, runner.DefaultTimeout) }

// Run implements runner.Runner. An *llm.LaterError means that the model's endpoint is not available.
func (m Model) Run(ctx context.Context, req runner.Request, calls runner.Calls) (runner.Reply, error) {
	chain := m.chain()
	if chain == nil {
		return runner.Reply{}, errNoModel
	}
	limit := m.timeout()
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errTimeout)
	defer cancel()
	run := &modelRun{Model: m, req: req, calls: runner.GuardRepeats(calls, req.Tools), route: chain.Route()}
	if err := run.open(ctx); err != nil {
		return runner.Reply{}, err
	}
	reply, err := run.converse(ctx)
	if req.Recording != nil {
		req.Recording.Restart = run.hopeless(ctx, err)
		if run.past != nil {
			req.Recording.Exchange = run.exchange(reply, err)
		}
	}
	if err != nil && errors.Is(context.Cause(ctx), errTimeout) {
		err = fmt.Errorf("%s was not done within %v: %w", m, limit, err)
	}

	if errors.As(err, new(*llm.LaterError)) {
		meter.From(ctx).Unserved()
	}
	if isRetry := req.Attempt > 1 || run.resumed; isRetry && run.outage && !run.begun { // a turn that has called tools spends no attempts
		meter.From(ctx).Excuse()
	}
	if run.outage && run.called {
		return reply, awaitProvider(err)
	}
	return reply, err
}

// converse has the model call tools until it answers without a call.
func (r *modelRun) converse(ctx context.Context) (_ runner.Reply, err error) {
	var answered *llm.ChatMessage
	if rec := r.req.Recording; rec != nil && len(rec.Progress) > 0 {
		r.resumed = true
		if answered, err = r.replay(rec.Progress); err != nil {
			return runner.Reply{}, err
		}
	}
	functions := runner.FunctionsOf(r.req.Tools)
	r.checkTools()
	for ; r.rounds < maxRounds; r.rounds, answered = r.rounds+1, nil {
		if answered == nil {
			answer, err := r.answer(ctx, r.said, functions)
			if err != nil {
				return runner.Reply{}, err
			}
			r.checkPrompt(answer.Usage)
			answered = &answer
		}
		if len(answered.Calls) == 0 {
			if text, final, err := r.consider(ctx, *answered); err != nil {
				return runner.Reply{}, err
			} else if final {
				return runner.InWords(text), nil
			}
			continue
		}
		results, err := r.callAll(ctx, answered.Calls)
		if err != nil {
			return runner.Reply{}, err
		}
		r.took(*answered, results)
		r.next = r.continued(r.said[len(r.said)-len(results)-1:])
		if err := r.calls.Fence(); errors.Is(err, runner.ErrAsked) {
			return runner.Reply{Messages: storedMessages(r.said)}, err
		}
	}

	return runner.Reply{}, fmt.Errorf("%s called tools in %d rounds and was not done", r.Model, maxRounds)
}

// consider reports whether an answer in words is the reply. If not, it tells the model why.
func (r *modelRun) consider(ctx context.Context, answer llm.ChatMessage) (text string, final bool, err error) {
	text = modeltext.WithoutThoughts(answer.Content)
	step := events.TurnStep{Kind: events.StepCorrection}
	if step.Text, err = r.correction(text); step.Text == "" && err == nil && r.Review != "" {
		asked := r.past.recap() + r.said[1].Content
		if r.at > 1 { // it continues earlier work
			asked += r.said[r.at].Content
		}
		if step.Text, err = r.objection(ctx, asked, text, r.reviews); step.Text != "" {
			step.Kind, step.Text = events.StepObjection, "A reviewer objects: "+step.Text
			r.reviews++
		}
	}
	if err != nil || step.Text == "" {
		return text, true, err
	}
	steps.From(ctx).Add(step)
	r.told(answer, step.Text)
	return "", false, nil
}

// took adds an answer and the results of its calls to the conversation.
func (r *modelRun) took(answer llm.ChatMessage, results []llm.ChatMessage) {
	r.said, r.called = append(append(r.said, answer), results...), true
	limitImages(r.said)
}

// told adds an answer that will not do, and what the model is told of it.
func (r *modelRun) told(answer llm.ChatMessage, why string) {
	if modeltext.Blank(modeltext.WithoutThoughts(answer.Content)) { // endpoints refuse an empty message, and reasoning that does not end
		answer.Content = noAnswer
	}
	r.said = append(r.said, answer, llm.ChatMessage{Role: llm.User, Content: why})
}

// Instructions names the model, and returns what it is told before the turn.
func (m Model) Instructions(req runner.Request) (model, text string) {
	if chain := m.chain(); chain != nil {
		model = chain.String()
	}
	if more := tool.Instructions(req.Tools); more != "" {
		return model, m.Task + "\n\n" + more
	}
	return model, m.Task
}

// WithTask returns the same model with another task. It has no reviewer, who judges only the first, and reads JSON, which
// such a task describes.
func (m Model) WithTask(task string) runner.Runner {
	m.Task, m.Review, m.ChatStyle = task, "", false
	return m
}

// rejected reports whether a run failed with err because of what the model was asked, and not for want of a model or
// of a budget.
func rejected(err error) bool {
	return !errors.Is(err, errNoModel) && !errors.As(err, new(*llm.LaterError)) && !errors.As(err, new(*meter.NoRoomError))
}
