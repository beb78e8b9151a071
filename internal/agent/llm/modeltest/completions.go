package modeltest

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// openAI has what OpenAI's two protocols share.
type openAI struct{}

func (openAI) authorized(h http.Header, key string) bool {
	return h.Get("Authorization") == "Bearer "+key
}

func (openAI) failure(status int, code, message string) object {
	kind := "invalid_request_error"
	if status >= http.StatusInternalServerError {
		kind = "server_error"
	}
	return object{"error": object{"type": kind, "code": code, "message": message, "param": nil}}
}

func (o openAI) fault(f Fault) (int, object) {
	with := func(status int, code, message string) (int, object) { return status, o.failure(status, code, message) }
	switch f {
	case Overflow:
		return with(http.StatusBadRequest, "context_length_exceeded", "The input is more than this model takes.")
	case RateLimit:
		return with(http.StatusTooManyRequests, "rate_limit_exceeded", "Too many requests in this minute.")
	case NoCredit:
		return with(http.StatusTooManyRequests, "insufficient_quota", "The quota is used up.")
	case Down:
		return with(http.StatusServiceUnavailable, "", "The service is not available.")
	default:
		return 0, nil
	}
}

// completions is OpenAI's chat completions. A model that thinks does it as DeepSeek's do.
type completions struct{ openAI }

func (completions) path() string { return "/v1/chat/completions" }

func (c completions) read(s *Server, r *Request) error {
	if r.Body["stream_options"] != nil && r.Body["stream"] != true {
		return refuse("stream_options is allowed only in a stream")
	}
	for i, tool := range objects(r.Body["tools"]) {
		function := members(tool["function"])
		if err := r.addTool(fmt.Sprintf("tools[%d].function", i), function["name"], function["parameters"]); err != nil {
			return err
		}
	}
	for i, message := range objects(r.Body["messages"]) {
		where := fmt.Sprintf("messages[%d]", i)
		m, err := c.message(where, message)
		if err == nil && m.Role == llm.Assistant {
			err = c.reasoning(s, r, where, message["reasoning_content"], m.Calls)
		}
		switch n := len(r.Messages); {
		case err != nil:
			return err
		case m.Role == llm.System:
			r.System += m.Content
		case len(m.Images) > 0 && n > 0 && r.Messages[n-1].Role == llm.Tool:
			r.Messages[n-1].Images = m.Images
		default:
			r.Messages = append(r.Messages, m)
		}
	}
	return none(r.Body, "input system instructions max_output_tokens include")
}

func (completions) message(where string, message object) (llm.ChatMessage, error) {
	m := llm.ChatMessage{Role: text(message["role"]), Content: text(message["content"]), CallID: text(message["tool_call_id"])}
	err := only(where, message, "role content tool_calls tool_call_id reasoning_content refusal annotations")
	for _, part := range objects(message["content"]) {
		switch {
		case part["type"] == "text":
			m.Content += text(part["text"])
		case part["type"] == "image_url" && m.Role == llm.User:
			err = cmp.Or(err, addImage(&m, members(part["image_url"])["url"]))
		default:
			return m, refuse("%s: a message of the role %s cannot have a part of the type %v", where, m.Role, part["type"])
		}
	}
	calls := objects(message["tool_calls"])
	if message["tool_calls"] != nil && len(calls) == 0 {
		return m, refuse("%s.tool_calls may not be empty", where)
	}
	for _, c := range calls {
		function := members(c["function"])
		arguments, isText := function["arguments"].(string)
		if id := text(c["id"]); id == "" || len(id) > 40 || c["type"] != "function" || !isText {
			return m, refuse("%s: a call needs a type, arguments as a string, and an id of at most 40 characters", where)
		}
		m.Calls = append(m.Calls, call(c["id"], function["name"], arguments))
	}
	return m, err
}

// reasoning checks an answer's reasoning_content. Once the model has thought in a conversation, each later answer needs it.
func (completions) reasoning(s *Server, r *Request, where string, content any, calls []llm.FunctionCall) error {
	thinking := text(content)
	switch {
	case thinking == "" && len(r.Thinking) > 0, len(calls) > 0 && s.behind[r.Model+"/"+calls[0].ID] != "" && strings.TrimSpace(thinking) == "":
		return refuse("%s lacks its reasoning_content", where)
	case strings.TrimSpace(thinking) == "":
	case !slices.Contains(slices.Collect(maps.Values(s.thoughts)), thinking):
		return refuse("%s.reasoning_content: unknown parameter", where)
	default:
		r.Thinking = append(r.Thinking, thinking)
	}
	return nil
}

const declined = "I cannot help with that."

func (completions) ended(t turn) string {
	switch {
	case t.Fault == TooLong:
		return "length"
	case len(t.Calls) > 0:
		return "tool_calls"
	}
	return "stop"
}

func (completions) usage() object {
	return object{
		"prompt_tokens": Usage.Input, "completion_tokens": Usage.Output, "total_tokens": Usage.Input + Usage.Output,
		"prompt_tokens_details":     object{"cached_tokens": Usage.Cached, "cache_write_tokens": Usage.Written},
		"completion_tokens_details": object{"reasoning_tokens": Usage.Output / 2},
	}
}

func (c completions) whole(t turn) object {
	message := object{"role": "assistant", "content": t.Text, "refusal": nil}
	if t.Fault == Declined {
		message["refusal"] = declined
	}
	if t.Thinking != "" {
		message["reasoning_content"] = t.Thinking
	}
	var calls []object
	for _, call := range t.Calls {
		calls = append(calls, object{"id": call.ID, "type": "function", "function": object{"name": call.Name, "arguments": call.Args}})
		message["tool_calls"] = calls
	}
	choice := object{"index": 0, "message": message, "finish_reason": c.ended(t), "logprobs": nil}
	return object{"id": t.id, "object": "chat.completion", "created": 1, "model": t.model, "choices": []object{choice}, "usage": c.usage()}
}

func (c completions) events(t turn) (events []object) {
	chunk := func(choices ...object) object {
		events = append(events, object{"id": t.id, "object": "chat.completion.chunk", "created": 1, "model": t.model, "choices": append([]object{}, choices...), "usage": nil})
		return events[len(events)-1]
	}
	delta := func(d object) { chunk(object{"index": 0, "delta": d, "finish_reason": nil}) }
	delta(object{"role": "assistant", "content": "", "refusal": nil})
	for _, piece := range pieces(t.Thinking) {
		delta(object{"content": nil, "reasoning_content": piece})
	}
	for _, piece := range pieces(t.Text) {
		delta(object{"content": piece})
	}
	if t.Fault == Declined {
		delta(object{"refusal": declined})
	}
	for i, call := range t.Calls {
		delta(object{"tool_calls": []object{{"index": i, "id": call.ID, "type": "function", "function": object{"name": call.Name, "arguments": ""}}}})
		for _, piece := range pieces(call.Args) {
			delta(object{"tool_calls": []object{{"index": i, "function": object{"arguments": piece}}}})
		}
	}
	chunk(object{"index": 0, "delta": object{}, "finish_reason": c.ended(t)})
	if members(t.body["stream_options"])["include_usage"] == true {
		chunk()["usage"] = c.usage()
	}
	return append(events, nil)
}

func (c completions) breakdown() object {
	return c.failure(http.StatusInternalServerError, "", "The server failed.")
}
