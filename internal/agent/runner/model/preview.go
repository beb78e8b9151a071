package model

import (
	"context"
	"sync"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/modeltext"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/tracing"
	"github.com/seat-tenure/tenure/internal/mail/preview"
)

// Some chat templates write the mark that opens reasoning themselves, so an answer shows only at the closing mark that
// its beginning was reasoning. A model that has answered so is expected to do it again, until distrustFor of its
// answers in a row have not.
const distrustFor = 16

// beginsThinking has for how many more answers a model is expected to do so, by address and name.
var beginsThinking sync.Map

// modelPreview shows a model's answer while it is being written.
type modelPreview struct {
	to    *preview.Writer // nil: nothing is shown
	sieve *modeltext.Sieve
}

// answerShown asks the model, and shows what it writes unless a reviewer is to see that first.
func (r *modelRun) answerShown(ctx context.Context, chat *llm.Chat, said []llm.ChatMessage, functions []llm.Function) (llm.ChatMessage, error) {
	to := preview.From(ctx)
	if to == nil || r.Review != "" {
		return tracedAnswer(ctx, chat, said, functions)
	}
	model, tools := [2]string{chat.URL, chat.Model}, signatures(r.req.Tools)
	left, distrusted := beginsThinking.Load(model)
	r.shown = modelPreview{to, modeltext.NewSieve(tools, distrusted)}
	chat = new(*chat)
	chat.Stream = chat.Stream || to.Watched() // released builds never ask the node file's chat for a stream
	chat.OnText = func(piece string, first bool) {
		if first {
			to.Remark()
			r.shown.sieve = modeltext.NewSieve(tools, distrusted)
		}
		r.shown.show(r.shown.sieve.Add(piece))
	}
	to.Remark()
	answer, err := tracedAnswer(ctx, chat, said, functions)
	switch {
	case err != nil:
		to.Reset()
	case modeltext.BeginsThinking(answer.Content):
		beginsThinking.Store(model, distrustFor)
	case distrusted && left.(int) > 1:
		beginsThinking.Store(model, left.(int)-1)
	case distrusted:
		beginsThinking.Delete(model)
	}
	return answer, err
}

func (p modelPreview) show(text string, reset bool) {
	if reset {
		p.to.Reset()
	}
	p.to.Text(text)
}

// accept shows what was held back of an answer that is the reply.
func (p modelPreview) accept(reply string) {
	if p.to != nil {
		p.show(p.sieve.Finish(reply))
	}
}

// tracedAnswer asks the model in a span.
func tracedAnswer(ctx context.Context, chat *llm.Chat, said []llm.ChatMessage, functions []llm.Function) (llm.ChatMessage, error) {
	ctx, span := tracing.StartChat(ctx, chat.Model, chat.URL)
	if chat.API == llm.Anthropic {
		span.SetProvider("anthropic")
	}
	answer, err := chat.Answer(ctx, said, functions)
	if used := answer.Usage; used != nil && used.Reported {
		span.SetUsage(used.Input, used.Cached, used.Output)
	}
	span.End(runner.ErrorType(err))
	return answer, err
}
