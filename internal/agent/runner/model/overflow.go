package model

import (
	"context"
	"errors"
	"slices"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/lib/logsafe"
)

const (
	// minOverflow is the size of a conversation, in bytes, below which its length explains no failure.
	minOverflow = 4 << 10
	// outageTrials is how often a short request must pass, and the whole one fail, before what looks like an outage is put
	// down to length. A server in trouble fails requests at random.
	outageTrials = 3
	// maxProbes is how many short requests are paid for to get one answer. A turn that waits for its provider asks many
	// times, and a mail may fail each time for what it says.
	maxProbes = 2 * outageTrials
)

// askFitting is ask for endpoints that do not say when a request is too long. If one fails for no known reason, and
// length turns out to be the reason, it shortens said and the history. It changes neither unless that brings an answer.
func (r *modelRun) askFitting(ctx context.Context, said []llm.ChatMessage, functions []llm.Function) (llm.ChatMessage, error) {
	answer, err := r.ask(ctx, said, functions)
	if r.route.Size < minOverflow {
		return answer, err
	}
	trials := outageTrials
	if errors.Is(err, llm.ErrBadRequest) {
		trials = 1
	}
	for ; errors.Is(err, llm.ErrUnexplained); trials-- {
		if trials == 0 {
			return r.askShorter(ctx, said, functions, err)
		}
		if r.probes == maxProbes || !r.answersShort(ctx, said[0], functions) {
			break
		}
		r.probes++
		answer, err = r.ask(ctx, said, functions)
	}
	return answer, err
}

// answersShort reports whether a model answers a request with the task and the tools alone. That answer is paid for, but
// neither shown nor recorded: a later attempt would resume from it.
func (r *modelRun) answersShort(ctx context.Context, task llm.ChatMessage, functions []llm.Function) bool {
	size := r.route.Size
	defer func() { r.route.Size = size }()
	r.route.Size = 0 // a rate limit that this request meets is for everybody
	said := []llm.ChatMessage{task, {Role: llm.User, Content: `This is a test of the connection. Call no tool, and answer "OK".`}}
	_, err := r.route.Ask(ctx, func(ctx context.Context, m provider.Model) (llm.ChatMessage, error) {
		if err := r.mayAsk(ctx); err != nil {
			return llm.ChatMessage{}, err
		}
		answer, err := tracedAnswer(ctx, m.Chat, said, functions)
		meter.From(ctx).AnsweredAt(answer.Usage, m.Price)
		return answer, err
	})
	return err == nil
}

// askShorter asks with ever shorter copies of the conversation, and keeps the one that is answered. If none is, the
// failure of the whole one stands.
func (r *modelRun) askShorter(ctx context.Context, said []llm.ChatMessage, functions []llm.Function, failure error) (llm.ChatMessage, error) {
	past, size, shorter := r.past, r.route.Size, cloneMessages(said)
	if past != nil {
		r.past = new(*past)
	}
	for n := 0; n < maxShrinks && r.shrink(shorter); n++ {
		answer, err := r.ask(ctx, shorter, functions)
		if err == nil {
			copy(said, shorter)
			r.logShortened(size, failure)
			return answer, nil
		}
		if !errors.Is(err, llm.ErrUnexplained) && !errors.Is(err, llm.ErrContextLength) {
			r.past = past
			return llm.ChatMessage{}, err
		}
	}
	r.past = past
	r.measure(r.prompted(said)) // a rate limit is judged by the request whose failure stands
	return llm.ChatMessage{}, failure
}

// keepWhole returns a function that gives said and the history back what is cut from them after this call.
func (r *modelRun) keepWhole(said []llm.ChatMessage) (restore func()) {
	whole, past := cloneMessages(said), r.past
	if past != nil {
		past = new(*past)
	}
	return func() {
		copy(said, cloneMessages(whole))
		if past != nil {
			r.past = new(*past)
		}
	}
}

// cloneMessages returns a copy that shrink can change without changing said.
func cloneMessages(said []llm.ChatMessage) []llm.ChatMessage {
	clone := slices.Clone(said)
	for i := range clone {
		clone[i].Calls = slices.Clone(clone[i].Calls)
	}
	return clone
}

func (r *modelRun) logShortened(from int, failure error) {
	if r.Log != nil {
		r.Log.Warn("model_request_shortened", "seat", r.req.Seat, "model", r.model, "refused_bytes", from, "sent_bytes", r.route.Size,
			"err", logsafe.Err(r.Log, failure, logsafe.Withheld),
			"do", "lower the role's history, or raise the endpoint's limit: it takes only shorter requests, and does not say so")
	}
}
