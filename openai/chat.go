package openai

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Chat is an endpoint that has a language model answer.
type Chat struct {
	Endpoint
	// API is the endpoint's protocol. With one, answers are streamed, and URL may be a base address. Without, URL is
	// asked as it is, for a chat completion in one piece.
	API API
	// Options are added to each request, but do not replace its model, conversation, tools or streaming. A nil value
	// removes a field that would be sent by default.
	Options map[string]any
	// Stall is how long a stream may be silent; 0 is five minutes.
	Stall time.Duration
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
	maxAnswer = 1 << 20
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

type offered struct {
	Type     string   `json:"type"`
	Function Function `json:"function"`
}

// unfinished explains why an answer ends too early, by its finish_reason. Calls that were cut off are not JSON, and
// the model can repeat them.
var unfinished = map[string]string{
	"length":                        tooLong,
	"model_length":                  tooLong,
	"max_tokens":                    tooLong,
	"model_context_window_exceeded": tooLong,
	"content_filter":                filtered,
	"safety":                        filtered,
	"recitation":                    filtered,
	"refusal":                       filtered,
	"repetition":                    "the model kept repeating itself; change what it is asked, or use another model",
}

const filtered = "its content filter withheld the rest; change what the model is asked, or use another model"

// ErrDeclined matches the error of an answer that the model or a content filter withheld.
var ErrDeclined = errors.New("the model declines to answer")

// ErrAborted matches the error of an answer that the endpoint aborted. The same request may well succeed.
var ErrAborted = errors.New("aborted its answer")

// ErrNoMessage is the error of an answer in which there is nothing. The same question may well get an answer.
var ErrNoMessage = errors.New("answers without a message; if it does so again, change what the model is asked, or use another model")

const tooLong = "it reached its limit of length; give the model a longer context or answer, or less to read"

// brokeDown has each finish_reason that says that the endpoint failed while the model answered. Other words than these
// and those of unfinished end a good answer: some servers have their own.
var brokeDown = map[string]bool{"error": true, "insufficient_system_resource": true}

// Answer returns what the model says next. Errors: *LaterError; the cause when ctx ends; any other error
// is about this conversation.
//
// Some endpoints refuse fields that they, or a proxy before them, wrote into earlier answers. They get only ours, from
// then on in the whole conversation: an answer to a plain conversation is plain too.
func (c *Chat) Answer(ctx context.Context, said []ChatMessage, functions []Function) (ChatMessage, error) {
	plain, written, isPlain := slices.Clone(said), false, false
	for i := range plain {
		written = written || plain[i].written != nil
		isPlain = isPlain || plain[i].written == nil && plain[i].Role == Assistant
		plain[i].written = nil
	}
	var refused error
	if !isPlain {
		m, err := c.answer(ctx, said, functions)
		if !written || !errors.As(err, new(*refusedError)) || errors.Is(err, ErrContextLength) {
			return m, err
		}
		refused = err
	}
	m, err := c.answer(ctx, plain, functions)
	if refused != nil && errors.As(err, new(*refusedError)) {
		err = fmt.Errorf("%w; and without the fields that it wrote itself: %w", refused, err)
	}
	m.written = nil
	return m, err
}

func (c *Chat) answer(ctx context.Context, said []ChatMessage, functions []Function) (ChatMessage, error) {
	question := struct {
		Model    string        `json:"model"`
		Messages []ChatMessage `json:"messages"`
		Tools    []offered     `json:"tools,omitempty"`
	}{Model: c.Model, Messages: said}
	for _, f := range functions {
		question.Tools = append(question.Tools, offered{"function", f})
	}
	patience := answerFor
	if _, bounded := ctx.Deadline(); bounded {
		patience = math.MaxInt64
	}
	body, err := c.ask(ctx, patience, question, maxAnswer)
	var m ChatMessage
	if err == nil {
		m, err = c.read(body, len(said))
	}
	if used := usageIn(body); used.Reported || !unbilled(err) {
		m.Usage = used
	}
	return m, err
}

// read decodes a response, which follows so many messages.
func (c *Chat) read(body []byte, position int) (ChatMessage, error) {
	var answer struct {
		Choices []struct {
			Message ChatMessage `json:"message"`
			Ended   string      `json:"finish_reason"`
			Error   *failure    `json:"error"`
		} `json:"choices"`
		Error *failure `json:"error"`
	}
	if err := json.Unmarshal(body, &answer); err != nil {
		return ChatMessage{}, fmt.Errorf("the answer of %s: %w", c.where(), err)
	}
	if len(answer.Choices) == 0 {
		if answer.Error == nil { // Gemini does so when it blocks a conversation
			return ChatMessage{}, fmt.Errorf("%s %w", c.where(), ErrNoMessage)
		}
		return ChatMessage{}, c.refused(*answer.Error, 0)
	}
	m, ended := answer.Choices[0].Message, strings.ToLower(answer.Choices[0].Ended)
	if why := m.refusal(); why != "" {
		return ChatMessage{}, fmt.Errorf("the model at %s refuses to answer: %.200s", c.where(), why)
	}
	if ended == "abort" || ended == "aborted" {
		return ChatMessage{}, later("%s %w: it ended with %q", c.where(), ErrAborted, ended)
	}
	if why := unfinished[ended]; why != "" && (why != tooLong || len(m.Calls) == 0) {
		return ChatMessage{}, fmt.Errorf("%s broke its answer off: %s", c.where(), why)
	}
	if brokeDown[ended] {
		if failed := answer.Choices[0].Error; failed != nil {
			return ChatMessage{}, c.refused(*failed, 0)
		}
		return ChatMessage{}, later("%s failed during its answer: it ended with %q", c.where(), ended)
	}
	if len(m.Calls) > maxCalls {
		return ChatMessage{}, fmt.Errorf("%s wants %d tools called at once; the limit is %d", c.where(), len(m.Calls), maxCalls)
	}
	m.Role = Assistant
	for i := range m.Calls {
		if m.Calls[i].Type = "function"; m.Calls[i].ID == "" { // some servers name none
			m.Calls[i].ID = strconv.Itoa(position) + "-" + strconv.Itoa(i)
		}
	}
	return m, nil
}
