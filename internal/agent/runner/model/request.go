package model

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/llm/provider"
	"github.com/seat-tenure/tenure/internal/agent/meter"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/retry"
	"github.com/seat-tenure/tenure/internal/lib/timing"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// promptAttempts is how many attempts at a turn fail at once when the endpoint is not available, so that
// people soon see why. The later ones wait for it: an outage of an hour must not use up all attempts.
const promptAttempts = 2

// Pauses before the endpoint is asked again.
const (
	modelSoon = time.Second
	modelLate = time.Minute
	// largeWait is the longest of them for a large request at a rate limit. No wait may help, and the run has a place.
	largeWait = 2 * time.Second
)

const (
	maxBrokenAnswers = 3   // empty or aborted answers that make a request fail
	maxShrinks       = 32  // times that one request is shortened
	maxFunctions     = 128 // that OpenAI accepts
)

// modelRun is one run of a Model.
type modelRun struct {
	Model
	req   runner.Request
	calls runner.Calls
	route *provider.Route
	shown modelPreview // of the last answer

	said []llm.ChatMessage // the task, the work that the turn continues, and from at on the turn
	at   int
	past *pastMessages
	sent []llm.ChatMessage // the last request
	next []llm.ChatMessage // the next request, if it is known without rendering said again

	awaitSteps func(context.Context) // waits until the last round is stored; nil if there is nothing to wait for

	called                       bool // the model has called a tool
	rounds, corrections, reviews int
	probes                       int  // short requests that were answered in place of the one at hand
	resumed                      bool // from the steps of an earlier attempt
	reviewing                    bool // the request at hand is for the reviewer
	unanswered                   bool // the last request got no answer
	outage                       bool // because no provider was available

	model  string // that was asked last
	begun  bool   // the endpoint has answered, so URL, key and model are right, and there is work to lose
	prompt promptSize
	warned bool // of a truncated prompt
}

// answer returns what the model says next, and may shorten said to get it. It waits for an endpoint that is not
// available in later attempts, and once the run has begun, for then the turn may not be run again (B1).
func (r *modelRun) answer(ctx context.Context, said []llm.ChatMessage, functions []llm.Function) (_ llm.ChatMessage, err error) {
	if r.rounds > 0 || r.reviewing { // so that a crash loses at most this round
		r.awaitSteps = steps.From(ctx).BeginSync()
	}
	r.probes = 0
	began := time.Now()
	defer func() { r.unanswered, r.outage = err != nil, r.unavailable(ctx, err, began) }()
	restore := r.keepWhole(said)
	var overflow error // of a model that the conversation does not fit at all
	for broken, shrinks, backoff := 0, 0, modelSoon; ; {
		answer, err := r.askFitting(ctx, said, functions)
		var later *llm.LaterError
		again, wait := false, backoff
		switch {
		case errors.Is(err, llm.ErrContextLength):
			if shrinks++; shrinks <= maxShrinks && r.shrink(said) {
				continue
			}
			err = fmt.Errorf("%w; nothing is left to shorten: give the model a longer context, a shorter prompt or fewer tools", err)
			if r.route.Drop() { // another may have a larger context
				restore()
				overflow, shrinks = err, 0
				continue
			}
		case overflow != nil && errors.As(err, &later):
			err = fmt.Errorf("%w; and its fallback: %s", overflow, err.Error()) // as text, so that one mail cannot make the seat wait
		case errors.Is(err, llm.ErrNoMessage), errors.Is(err, llm.ErrAborted):
			broken++
			again = broken < maxBrokenAnswers
		case errors.As(err, &later):
			again, wait = r.begun || r.req.Attempt > promptAttempts && !later.Refused, max(backoff, later.After)
			again = again || (later.Limited && r.req.Rehearsed && !errors.Is(err, llm.ErrNoCredit)) // it has no inbox to wait in
			ofAccount := errors.Is(err, llm.ErrNoCredit) || errors.Is(err, provider.ErrBusy)
			large := later.Limited && !ofAccount && r.route.Size > provider.Large
			mayShorten := r.req.Sizing != nil && r.req.Sizing.Shorten
			if large && mayShorten && shrinks < maxShrinks && r.shrink(said) {
				shrinks++ // under a limit for everybody the shorter request fails too, and the next attempt has the whole again
				continue
			}
			deadline, _ := ctx.Deadline()
			tooLong := wait > time.Until(deadline)/2 || large && wait > largeWait
			if later.Limited && (!again || tooLong) {
				limit := &runner.RateLimitError{Err: err, Backoff: backoff, OfAccount: ofAccount}
				if later.After > 0 {
					limit.Until = time.Now().Add(wait)
				}
				return answer, limit
			}
			if later.Refused && r.begun && tooLong { // a timeout would fail the mail for good
				return answer, &runner.WaitError{Why: err.Error()}
			}
		}
		if !again || !retry.Sleep(ctx, wait) {
			return answer, err
		}
		backoff = timing.Double(backoff, modelSoon, modelLate)
	}
}

// ask asks the first model that is available.
func (r *modelRun) ask(ctx context.Context, said []llm.ChatMessage, functions []llm.Function) (llm.ChatMessage, error) {
	if r.sent, r.next = r.next, nil; r.sent == nil {
		r.sent = r.prompted(said)
	}
	r.measure(r.sent)
	return r.route.Ask(ctx, func(ctx context.Context, m provider.Model) (llm.ChatMessage, error) {
		return r.request(ctx, m, r.sent, functions)
	})
}

// measure notes the size of the next request, for those who judge a rate limit by it.
func (r *modelRun) measure(prompt []llm.ChatMessage) {
	r.route.Size = requestSize(prompt[1:])
	if r.req.Sizing != nil {
		r.req.Sizing.Size = r.route.Size
	}
}

// mayAsk returns an error unless the seat is still held and its budget has room for a request.
func (r *modelRun) mayAsk(ctx context.Context) error {
	if err := r.calls.Fence(); err != nil {
		return err
	}
	if err := meter.From(ctx).Step(ctx); err != nil {
		return err
	}
	if r.awaitSteps != nil { // they were being stored during that check
		r.awaitSteps(ctx)
		r.awaitSteps = nil
	}
	return r.calls.Fence() // both may have waited
}

// request makes one request, if it may.
func (r *modelRun) request(ctx context.Context, m provider.Model, said []llm.ChatMessage, functions []llm.Function) (llm.ChatMessage, error) {
	if err := r.mayAsk(ctx); err != nil {
		return llm.ChatMessage{}, err
	}
	if m.Chat.Model != r.model { // another model counts other tokens
		r.model, r.prompt = m.Chat.Model, promptSize{}
	}
	// A slow machine is silent while it reads a long prompt, and only the role's timeout can say that it is that slow.
	if m.Chat.Stall == 0 && r.Timeout > runner.DefaultTimeout {
		m.Chat = new(*m.Chat)
		m.Chat.Stall = r.Timeout / 2
	}
	began := time.Now()
	answer, err := r.answerShown(ctx, m.Chat, said, functions)
	r.recordAnswer(ctx, began, answer, meter.From(ctx).AnsweredAt(answer.Usage, m.Price), err)
	r.begun = r.begun || err == nil
	if len(answer.Omitted) > 0 && r.Log != nil {
		r.Log.Warn("model_tools_refused", "seat", r.req.Seat, "model", r.model, "tools", answer.Omitted,
			"do", "simplify the schemas of these tools, or leave them out with the role's key tools: the model works without them")
	}
	if answer.ReasoningDropped && r.Log != nil {
		r.Log.Info("model_reasoning_dropped", "seat", r.req.Seat, "model", r.model)
	}
	return answer, err
}

// checkTools warns of more tools than OpenAI accepts. Other providers take more, so it refuses nothing.
func (r *modelRun) checkTools() {
	if n := len(r.req.Tools); n > maxFunctions && r.Log != nil {
		r.Log.Warn("model_tools_many", "seat", r.req.Seat, "tools", n, "limit", maxFunctions,
			"do", "choose fewer with the role's key tools: OpenAI refuses more than 128")
	}
}

// checkPrompt warns if the endpoint silently drops what does not fit, as Ollama does. The signs are not certain enough
// to fail a turn.
func (r *modelRun) checkPrompt(used *llm.TokenUsage) {
	if used == nil || !used.Reported || r.warned || r.Log == nil {
		return
	}
	size := promptSize{tokens: used.Input}
	for _, m := range r.sent {
		size.bytes += int64(len(m.Content))
	}
	if r.warned, r.prompt = size.truncated(r.prompt), size; r.warned {
		r.Log.Warn("model_prompt_truncated", "seat", r.req.Seat, "sent_bytes", size.bytes, "prompt_tokens", size.tokens,
			"do", "raise the endpoint's context length (Ollama: OLLAMA_CONTEXT_LENGTH): the model may not have seen the mail")
	}
}
