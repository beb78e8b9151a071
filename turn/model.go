package turn

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/seat-tenure/tenure/internal/modeltext"
	"github.com/seat-tenure/tenure/internal/provider"
	"github.com/seat-tenure/tenure/openai"
)

// maxRounds is how often a model may call tools before it must be done.
const maxRounds = 24

// Model has a language model do the turn. The model reads what a program would, and calls tools until
// it answers without a call. That answer, without the model's reasoning, is the reply, as {"text": …}.
type Model struct {
	Chat    *openai.Chat    // nil: every turn fails, and says why
	Models  *provider.Chain // a model and its fallbacks; if set, it replaces Chat
	Task    string          // what the model is to do, for every turn
	Review  string          // says what a good answer is, to a reviewer; "" for none
	Timeout time.Duration   // of a whole run; 0 is DefaultTimeout
	Log     *slog.Logger    // nil: nothing is logged
}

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

// Longest is how long Run may take.
func (m Model) Longest() time.Duration { return cmp.Or(m.Timeout, DefaultTimeout) + abandonFor }

// Run implements Runner. An *openai.LaterError means that the model's endpoint is not available.
func (m Model) Run(ctx context.Context, req Request, calls Calls) (Reply, error) {
	chain := m.chain()
	if chain == nil {
		return Reply{}, errNoModel
	}
	begin, err := m.opening(req)
	if err != nil {
		return Reply{}, err
	}
	limit := cmp.Or(m.Timeout, DefaultTimeout)
	ctx, cancel := context.WithTimeoutCause(ctx, limit, errTimeout)
	defer cancel()
	if err := addFiles(ctx, req, &begin[len(begin)-1]); err != nil {
		return Reply{}, err
	}
	run := &modelRun{Model: m, req: req, calls: guardRepeats(calls, req.Tools), route: chain.Route()}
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
		if len(answer.Calls) > 0 {
			results, err := r.callAll(ctx, answer.Calls)
			if err != nil {
				return Reply{}, err
			}
			said, r.called = append(append(said, answer), results...), true
			limitImages(said)
			if err := r.calls.Fence(); errors.Is(err, errAsked) {
				return Reply{Messages: storedMessages(said)}, err
			}
			continue
		}
		asked := said[1].Content
		if begins > 2 { // resumed
			asked += said[begins-1].Content
		}
		text := modeltext.WithoutThoughts(answer.Content)
		again, err := r.correction(text, said)
		if again == "" && err == nil {
			if again, err = r.objection(ctx, asked, text, reviews); again != "" {
				again = "A reviewer objects: " + again
				reviews++
			}
		}
		if err != nil {
			return Reply{}, err
		}
		if again == "" {
			return inWords(text), nil
		}
		if modeltext.Blank(text) { // endpoints refuse an empty message, and reasoning that does not end
			answer.Content = "(no answer)"
		}
		said = append(said, answer, openai.ChatMessage{Role: openai.User, Content: again})
	}
	return Reply{}, fmt.Errorf("%s called tools in %d rounds and was not done", r.Model, maxRounds)
}
