package llm

import (
	"errors"
	"fmt"
	"slices"
	"strings"
)

// ErrAborted matches the error of an answer that the endpoint aborted. The same request may well succeed.
var ErrAborted = errors.New("aborted its answer")

// ErrUnknownEnding matches an ErrAborted whose finish reason we do not know. It may be the server's word for a normal end.
var ErrUnknownEnding = errors.New("the answer has an unknown finish reason")

// ErrNoMessage is the error of an answer in which there is nothing. The same question may well get an answer.
var ErrNoMessage = errors.New("answers without a message; if it does so again, change what the model is asked, or use another model")

// normalEndsOption names further finish reasons that end a whole answer. No endpoint gets this option.
const normalEndsOption = "normal_finish_reasons"

// An ending is what a finish reason says of an answer.
type ending int

const (
	unknownEnd ending = iota
	normalEnd
	tooLong   // calls that were cut off are not JSON, and the model can repeat them
	filtered  // the rest was withheld
	repeating // the server has stopped a model that was in a loop
	aborted   // this answer went wrong
	brokeDown // the endpoint failed while the model answered
)

// finishReasons has the words of servers, in lower case. Gateways often pass on those of the provider behind them.
var finishReasons = map[ending][]string{
	normalEnd: {
		"stop", "tool_calls", "function_call", // OpenAI, and most servers
		"end_turn", "stop_sequence", "tool_use", // Anthropic, Bedrock
		"eos", "eos_token", // Together, TGI, watsonx
		"complete", "tool_call", // Cohere
		"completed", // OpenRouter, for a model behind the Responses API
		"normal",    // Baidu
		"end",       // some gateways
		"finish",    // others
		"",          // a response in one piece that names no reason has not been cut off; a stream needs one
	},
	tooLong: {
		"length", "model_length", "max_tokens", "max_output_tokens", "max_length", "token_limit", "model_context_window_exceeded",
	},
	filtered: {
		"content_filter", "refusal",
		"safety", "prohibited_content", "blocklist", "spii", "recitation", "language", "model_armor", // Gemini
		"image_safety", "image_prohibited_content", "image_recitation",
		"content_filtered", "guardrail_intervened", // Bedrock
		"sensitive",   // Z.ai
		"error_toxic", // Cohere
	},
	repeating: {"repetition"}, // vLLM
	aborted: {
		"abort", "aborted", "cancelled", "canceled", "time_limit", "not_finished", // vLLM, watsonx
		"pause_turn", "compaction", // Anthropic
		"malformed_tool_use", "malformed_model_output", // Bedrock
		// Gemini
		"function_call_filter", "malformed_function_call", "malformed_response", "unexpected_tool_call", "too_many_tool_calls",
		"missing_thought_signature", "other",
	},
	brokeDown: {"error", "timeout", "insufficient_system_resource", "network_error"}, // the last two: DeepSeek, Z.ai
}

// endingOf returns what a finish reason means.
func endingOf(reason string) ending {
	word, _, _ := strings.Cut(strings.ToLower(reason), ":") // Gemini adds the filter's name
	// Gateways that are built on Vercel's AI SDK write "tool-calls".
	word = strings.ReplaceAll(strings.TrimSpace(word), "-", "_")
	for end, words := range finishReasons {
		if slices.Contains(words, word) {
			return end
		}
	}
	return unknownEnd
}

// broken reports whether the answer is known not to be whole.
func (e ending) broken() bool { return e != normalEnd && e != unknownEnd }

// finish is how a choice of a chat completion says that it has ended.
type finish struct {
	Reason   string `json:"finish_reason"`
	Native   any    `json:"native_finish_reason"` // OpenRouter
	Provider any    `json:"provider_specific_fields"`
}

// reason returns the finish reason, or "". Routers turn reasons that OpenAI does not have into "stop", and put the
// provider's beside it.
func (f finish) reason() string {
	fields, _ := f.Provider.(object) // LiteLLM
	for _, reason := range []string{f.Reason, stringOf(f.Native), stringOf(fields["native_finish_reason"])} {
		if endingOf(reason).broken() {
			return reason
		}
	}
	if f.Reason == "null" { // DashScope, while the model writes
		return ""
	}
	return f.Reason
}

// laterReason returns the finish reason of a stream in which next follows last. No later chunk makes a cut answer whole.
func laterReason(last, next string) string {
	if next == "" || endingOf(last).broken() || endingOf(last) == unknownEnd && endingOf(next) == normalEnd {
		return last
	}
	return next
}

// ending is endingOf with the words that c's options add. They cannot make a broken answer whole.
func (c *Chat) ending(reason string) ending {
	end := endingOf(reason)
	if end != unknownEnd {
		return end
	}
	var words []any
	switch option := c.Options[normalEndsOption].(type) {
	case []any:
		words = option
	case []string:
		for _, word := range option {
			words = append(words, word)
		}
	default:
		words = []any{option}
	}
	if slices.ContainsFunc(words, func(word any) bool { return strings.EqualFold(stringOf(word), reason) }) {
		return normalEnd
	}
	return unknownEnd
}

// check returns an error unless r, which has that ending, is a whole answer.
func (e *Endpoint) check(r reply, end ending) error {
	brokeOff := func(why string) error { return fmt.Errorf("%s broke its answer off: %s", e.where(), why) }
	const atLimit = "it reached its limit of length; give the model a longer context or answer, or less to read"
	switch {
	case r.failed != nil && r.message != nil && e.api != "":
		return e.failedMidway(*r.failed)
	case r.failed != nil:
		return e.refused(*r.failed, 0)
	case r.message == nil: // Gemini does so when it blocks a conversation
		return fmt.Errorf("%s %w", e.where(), ErrNoMessage)
	case r.refusal != "":
		return declinedError(fmt.Errorf("the model at %s refuses to answer: %.200s", e.where(), r.refusal), r.final)
	case end == unknownEnd:
		return &LaterError{Err: classed{fmt.Errorf("%s %w, it seems: it ended with %.60q; if that is its word for a normal end, give the model `options: {%s: [%.60q]}`",
			e.where(), ErrAborted, r.ended, normalEndsOption, r.ended), ErrUnknownEnding}}
	case end == aborted:
		return later("%s %w: it ended with %.60q", e.where(), ErrAborted, r.ended)
	case end == brokeDown:
		return later("%s failed during its answer: it ended with %.60q", e.where(), r.ended)
	case end == filtered:
		return declinedError(brokeOff("its content filter withheld the rest; change what the model is asked, or use another model"), r.final)
	case end == repeating:
		return brokeOff("the model kept repeating itself; change what it is asked, or use another model")
	case r.ended == "model_context_window_exceeded" && e.api != "":
		return classed{brokeOff(atLimit), ErrContextLength}
	case end == tooLong && len(r.message.Calls) == 0:
		return brokeOff(atLimit)
	case len(r.message.Calls) > maxCalls:
		return fmt.Errorf("%s wants %d tools called at once; the limit is %d", e.where(), len(r.message.Calls), maxCalls)
	}
	return nil
}
