package llm

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/internal/agent/llm/answer"
)

// Chat is an endpoint that has a language model answer.
type Chat struct {
	Endpoint
	// API is the endpoint's protocol. With one, answers are streamed, and URL may be a base address. Without, URL is
	// asked as it is, for a chat completion in one piece.
	API API
	// Stream has answers streamed also without an API.
	Stream bool
	// Options are added to each request, but do not replace its model, conversation, tools or streaming. A nil value
	// removes a field that would be sent by default. The option normal_finish_reasons is not sent: it lists the
	// endpoint's own words for the end of a whole answer. Nor is prompt_cache_breakpoint: it is the cache mark in OpenAI's
	// protocols, which by default only GPT-5.6 and later get.
	Options map[string]any
	// Stall is how long a stream may be silent; 0 is five minutes.
	Stall time.Duration
	// OnText, if not nil, is called by Answer with each piece of a streamed answer's text, and must not block. It gets no
	// reasoning that the endpoint marks as such. first is true when an answer begins: Answer may ask more than once.
	// While the process reads very many streams, pieces that have arrived together may come as one.
	OnText func(piece string, first bool)
}

// Of returns the same endpoint for another model, or for the same one if model is "". It returns nil if
// c is nil.
func (c *Chat) Of(model string) *Chat {
	if c == nil || model == "" {
		return c
	}
	other := *c
	other.Model = model
	return &other
}

// Limits of one answer.
const (
	answerFor = 5 * time.Minute // for callers without a deadline; a small machine writes slowly
	maxAnswer = answer.MaxSize
	maxCalls  = 32 // of tools
)

// Roles of messages.
const (
	System    = "system"
	User      = "user"
	Assistant = "assistant"
	Tool      = "tool"
)

// Function is a tool that the model may call.
type Function struct {
	Name        string `json:"name"`
	Description string `json:"description"`
	Parameters  any    `json:"parameters"` // a JSON schema
}

// Answer returns what the model says next. Errors: *LaterError; the cause when ctx ends; any other error
// is about this conversation.
//
// Earlier answers in said may come from any Chat. Their reasoning goes back only to the model that wrote it.
//
// If the endpoint refuses a part of the request that can be done without, such as an image or a tool's schema, Answer
// asks again without it. The answer remembers that for the rest of the conversation. If a model refuses OpenAI's
// cache marks, the process sends it none for an hour.
func (c *Chat) Answer(ctx context.Context, said []ChatMessage, functions []Function) (ChatMessage, error) {
	if _, known := protocols[c.API]; !known {
		return ChatMessage{}, fmt.Errorf("there is no protocol %q: use %s, %s or %s", c.API, ChatCompletions, Responses, Anthropic)
	}
	w := workaroundsIn(said, c.identity())
	w.noMarks = w.noMarks || c.refusesMarks()
	omitted, reasoningFrom := len(w.omitted), w.reasoningFrom
	body, err := c.encode(said, functions, w)
	if err != nil {
		return ChatMessage{}, err
	}

	var marksNamed bool   // by any refusal
	var lastHadMarks bool // the last refused request
	var first string      // the first refusal, as text: only the last one has a class
	for retries := 0; ; retries++ {
		m, err := c.answer(ctx, body, w, len(said))
		if err == nil {
			if w.noMarks && (marksNamed || lastHadMarks) { // else they were dropped on a guess, which did not help
				marksRefusedAt.Add(c.markKey(), time.Now())
			}

			w.suspects = 0 // an image that is left out now was to blame
			m.workarounds, m.ReasoningDropped = &w, w.reasoningFrom != reasoningFrom
			m.Omitted = append(m.Omitted, w.omitted[omitted:]...)

			return m, nil
		}

		lastHadMarks = !w.noMarks
		marksNamed = marksNamed || strings.Contains(err.Error(), markField)

		var next []byte
		if retries < maxWorkarounds && m.Usage == nil { // a request that may have been billed is the caller's to repeat
			w, next = c.reword(said, functions, w.remedies(err, said, functions), body)
		}
		if next == nil {
			if first != "" && errors.Is(err, ErrBadRequest) && !errors.Is(err, ErrContextLength) {
				err = fmt.Errorf("%s; and to a simpler request: %w", first, err)
			}
			return m, err
		}
		body, first = next, cmp.Or(first, err.Error())
	}
}

// reword returns the first of the remedies that changes the refused request, and the new request. That is nil if none does.
func (c *Chat) reword(said []ChatMessage, functions []Function, remedies []workarounds, refused []byte) (workarounds, []byte) {
	for _, w := range remedies {
		if body, err := c.encode(said, functions, w); err == nil && !bytes.Equal(body, refused) {
			return w, body
		}
	}
	return workarounds{}, nil
}

// answer makes one request, whose conversation has so many messages.
func (c *Chat) answer(ctx context.Context, request []byte, w workarounds, position int) (ChatMessage, error) {
	e, p := c.Endpoint, protocols[c.API]
	e.URL, e.api = c.Address(), c.API
	x := exchange{patience: answerFor, most: maxAnswer}
	if _, bounded := ctx.Deadline(); bounded {
		x.patience = math.MaxInt64
	}
	if c.streams(w) {
		x.stream = p.assemble(c.textSink(), maxCalls)
		x.stall = cmp.Or(c.Stall, defaultStall)
	}
	body, err := e.ask(ctx, request, x)
	var m ChatMessage
	if err == nil {
		m, err = e.read(p, body, position, c.ending)
		m.origin = c.origin()
		if c.bindsThinking(m) {
			m.position = position
		}
	}
	if used := p.usage(body); used.Reported || !unbilled(err) {
		m.Usage = used
	}
	return m, err
}

// textSink returns what takes the text of one answer.
func (c *Chat) textSink() textSink {
	first := true
	return func(piece string) {
		if c.OnText != nil && piece != "" {
			c.OnText(piece, first)
			first = false
		}
	}
}

// read decodes a response, which follows so many messages.
func (e *Endpoint) read(p protocol, body []byte, position int, endingOf func(string) ending) (ChatMessage, error) {
	r, err := p.decode(body)
	switch {
	case err != nil && e.api != "": // cut off, or the page of a gateway
		return ChatMessage{}, &LaterError{Err: fmt.Errorf("the answer of %s: %w", e.where(), err)}
	case err != nil:
		return ChatMessage{}, fmt.Errorf("the answer of %s: %w", e.where(), err)
	}
	r.ended = strings.ToLower(r.ended)
	end := endingOf(r.ended)
	if err := e.check(r, end); err != nil {
		return ChatMessage{}, err
	}
	m, seen := *r.message, map[string]bool{"": true}
	m.Role = Assistant
	for i := range m.Calls {
		call := &m.Calls[i]
		if call.Type = "function"; seen[call.ID] { // some servers name none, or all alike
			call.ID = strconv.Itoa(position) + "-" + strconv.Itoa(i)
		}
		seen[call.ID] = true
	}
	if n := len(m.Calls); n > 0 && e.api != "" && end == tooLong {
		// Servers close the arguments of a call that was cut off. It must not be made with half of them.
		args := &m.Calls[n-1].Function.Arguments
		*args = cmp.Or(strings.TrimRight(*args, "} \t\r\n"), "{")
	}
	return m, nil
}
