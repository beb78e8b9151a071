package modeltest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// anthropic is Anthropic's Messages API.
type anthropic struct{}

func (anthropic) path() string { return "/v1/messages" }

func (anthropic) authorized(h http.Header, key string) bool {
	return h.Get("X-Api-Key") == key || h.Get("Authorization") == "Bearer "+key
}

const statusOverloaded = 529

func (anthropic) failure(status int, _, message string) object {
	kinds := map[int]string{
		http.StatusUnauthorized: "authentication_error", http.StatusNotFound: "not_found_error",
		http.StatusTooManyRequests: "rate_limit_error", statusOverloaded: "overloaded_error",
	}
	return object{"type": "error", "error": object{"type": cmp.Or(kinds[status], "invalid_request_error"), "message": message}}
}

func (a anthropic) fault(f Fault) (int, object) {
	with := func(status int, message string) (int, object) { return status, a.failure(status, "", message) }
	switch f {
	case Overflow:
		return with(http.StatusBadRequest, "prompt is too long: 200001 tokens > 200000 maximum")
	case RateLimit:
		return with(http.StatusTooManyRequests, "Too many input tokens in this minute: reduce the length of the prompt, or wait.")
	case NoCredit:
		return with(http.StatusBadRequest, "Your credit balance is too low.")
	case Down:
		return with(statusOverloaded, "Overloaded")
	default:
		return 0, nil
	}
}

func (a anthropic) breakdown() object { return a.failure(statusOverloaded, "", "Overloaded") }

func (a anthropic) read(s *Server, r *Request) error {
	limit, _ := r.Body["max_tokens"].(float64)
	budget, _ := members(r.Body["thinking"])["budget_tokens"].(float64)
	switch {
	case r.Header.Get("Anthropic-Version") == "":
		return refuse("the header anthropic-version is required")
	case limit <= budget:
		return refuse("max_tokens is required, and must exceed a budget for thinking")
	case strings.Count(encode(r.Body), `"cache_control":`) > 4:
		return refuse("at most 4 blocks may have cache_control")
	}
	system := llm.ChatMessage{}
	if err := a.content(&system, r.Body["system"]); err != nil {
		return err
	}
	r.System = system.Content
	for i, tool := range objects(r.Body["tools"]) {
		where := fmt.Sprint("tools.", i)
		if err := cmp.Or(only(where, tool, "name description input_schema cache_control"), r.addTool(where, tool["name"], tool["input_schema"])); err != nil {
			return err
		}
	}
	for i, message := range objects(r.Body["messages"]) {
		where, read := fmt.Sprint("messages.", i), a.user
		switch role := message["role"]; {
		case role == llm.Assistant && i > 0:
			read = a.assistant
		case role != llm.User || message["content"] == nil:
			return refuse("%s: a conversation has the roles user and assistant, begins with user, and has no empty message", where)
		}
		if err := cmp.Or(only(where, message, "role content"), read(s, r, where, message["content"])); err != nil {
			return err
		}
	}
	return none(r.Body, "input instructions stream_options max_output_tokens max_completion_tokens reasoning_effort store include")
}

// blocks returns a content as a list.
func (anthropic) blocks(content any) []object {
	if s, is := content.(string); is {
		return []object{{"type": "text", "text": s}}
	}
	return objects(content)
}

// content adds texts and images to m.
func (a anthropic) content(m *llm.ChatMessage, content any) (err error) {
	for _, block := range a.blocks(content) {
		switch source := members(block["source"]); {
		case block["type"] == "text" && strings.TrimSpace(text(block["text"])) != "":
			m.Content += text(block["text"])
			err = cmp.Or(err, only("text", block, "type text cache_control citations"))
		case block["type"] == "image" && source["type"] == "base64":
			err = cmp.Or(err, addImage(m, "data:"+text(source["media_type"])+";base64,"+text(source["data"])))
		default:
			return refuse("a block of the type %v is blank or out of place", block["type"])
		}
	}
	return err
}

func (a anthropic) user(_ *Server, r *Request, where string, content any) error {
	for _, block := range a.blocks(content) {
		m, inner := llm.ChatMessage{Role: llm.User}, any([]any{block})
		if block["type"] == "tool_result" {
			m, inner = llm.ChatMessage{Role: llm.Tool, CallID: text(block["tool_use_id"])}, block["content"]
		}
		if err := a.content(&m, inner); err != nil {
			return fmt.Errorf("%s: %w", where, err)
		}
		r.Messages = append(r.Messages, m)
	}
	return nil
}

var toolUseID = regexp.MustCompile(`^[a-zA-Z0-9_-]+$`)

func (a anthropic) assistant(s *Server, r *Request, where string, content any) error {
	m, signature := llm.ChatMessage{Role: llm.Assistant}, ""
	for i, block := range a.blocks(content) {
		var err error
		switch block["type"] {
		case "thinking":
			signature = text(block["signature"])
			if thinking, ok := s.takeBack(r, signature); !ok || thinking != block["thinking"] || i > 0 {
				return refuse("%s: invalid signature in a thinking block", where)
			}
			err = only(where, block, "type thinking signature")
		case "tool_use":
			id := text(block["id"])
			used := func(m llm.ChatMessage) bool {
				return slices.ContainsFunc(m.Calls, func(c llm.FunctionCall) bool { return c.ID == id })
			}
			if !toolUseID.MatchString(id) || used(m) || slices.ContainsFunc(r.Messages, used) || members(block["input"]) == nil {
				return refuse("%s: a tool_use needs an object as input, and a unique id that matches %s", where, toolUseID)
			}
			if signature == "" && members(r.Body["thinking"])["type"] == "enabled" {
				return refuse("%s: with thinking enabled, an answer with calls must start with a thinking block", where)
			}
			m.Calls = append(m.Calls, call(id, block["name"], encode(block["input"])))
			err = only(where, block, "type id name input cache_control")
		default:
			err = a.content(&m, []any{block})
		}
		if err != nil {
			return err
		}
	}
	if r.Messages = append(r.Messages, m); m.Content == "" && len(m.Calls) == 0 {
		return refuse("%s: an answer needs text or a call", where)
	}
	return nil
}

func (anthropic) output(t turn) []object {
	blocks := []object{}
	if t.Thinking != "" {
		blocks = append(blocks, object{"type": "thinking", "thinking": t.Thinking, "signature": t.signature})
	}
	if t.Text != "" {
		blocks = append(blocks, object{"type": "text", "text": t.Text})
	}
	for _, call := range t.Calls {
		blocks = append(blocks, object{"type": "tool_use", "id": call.ID, "name": call.Name, "input": json.RawMessage(call.Args)})
	}
	return blocks
}

func (a anthropic) whole(t turn) object {
	ended := cmp.Or(map[Fault]string{TooLong: "max_tokens", Declined: "refusal"}[t.Fault], "end_turn")
	if ended == "end_turn" && len(t.Calls) > 0 {
		ended = "tool_use"
	}
	return object{
		"id": "msg_" + t.id, "type": "message", "role": "assistant", "model": t.model, "content": a.output(t), "stop_reason": ended, "stop_sequence": nil,
		"usage": object{
			"input_tokens": Usage.Input - Usage.Cached - Usage.Written, "output_tokens": Usage.Output,
			"cache_read_input_tokens": Usage.Cached, "cache_creation_input_tokens": Usage.Written,
		},
	}
}

func (a anthropic) events(t turn) []object {
	begun := a.whole(t)
	ended := begun["stop_reason"]
	begun["content"], begun["stop_reason"], members(begun["usage"])["output_tokens"] = []object{}, nil, 1
	events := []object{{"type": "message_start", "message": begun}, {"type": "ping"}}
	for i, block := range a.output(t) {
		start := maps.Clone(block)
		events = append(events, object{"type": "content_block_start", "index": i, "content_block": start})
		stream := func(kind, key string, pieces ...string) {
			for _, piece := range pieces {
				events = append(events, object{"type": "content_block_delta", "index": i, "delta": object{"type": kind, key: piece}})
			}
		}
		switch block["type"] {
		case "thinking":
			start["thinking"], start["signature"] = "", ""
			stream("thinking_delta", "thinking", pieces(t.Thinking)...)
			stream("signature_delta", "signature", t.signature)
		case "text":
			start["text"] = ""
			stream("text_delta", "text", pieces(t.Text)...)
		default:
			start["input"] = object{}
			stream("input_json_delta", "partial_json", "")
			if input := encode(block["input"]); input != "{}" {
				stream("input_json_delta", "partial_json", pieces(input)...)
			}
		}
		events = append(events, object{"type": "content_block_stop", "index": i})
	}
	delta := object{"type": "message_delta", "delta": object{"stop_reason": ended, "stop_sequence": nil}, "usage": object{"output_tokens": Usage.Output}}
	return append(events, delta, object{"type": "message_stop"})
}
