package e2e_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// scriptedModel is a model on this machine, for real agents. It speaks Anthropic's messages and OpenAI's
// responses. Given tools, it orders paper, then submits what came of that, and then says that it is done.
func scriptedModel(t *testing.T) (url string) {
	t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("POST /v1/messages", answerMessages)
	mux.HandleFunc("POST /v1/responses", answerResponses)
	s := httptest.NewServer(mux)
	t.Cleanup(s.Close)
	return s.URL
}

// modelTool is a tool as a client lists it. Codex has those of one MCP server in a namespace.
type modelTool struct{ Namespace, Name string }

// nextCall is what the model calls after these results; has is false when it is done.
func nextCall(tools []modelTool, results []json.RawMessage) (tool modelTool, args string, has bool) {
	if len(results) > 1 {
		return tool, "", false
	}
	wanted, args := "shop__order", `{"what":"paper"}`
	if len(results) == 1 {
		said, _ := json.Marshal(map[string]string{"reply": string(results[0])})
		wanted, args = "submit", string(said)
	}
	for _, t := range tools {
		if strings.HasSuffix(t.Name, wanted) {
			return t, args, true
		}
	}
	return tool, "", false
}

// streamed returns what sends server-sent events.
func streamed(w http.ResponseWriter) func(kind string, more map[string]any) {
	w.Header().Set("Content-Type", "text/event-stream")
	return func(kind string, more map[string]any) {
		more["type"] = kind
		text, _ := json.Marshal(more)
		_, _ = fmt.Fprintf(w, "event: %s\ndata: %s\n\n", kind, text)
	}
}

func answerMessages(w http.ResponseWriter, r *http.Request) {
	var asked struct {
		Model    string
		Tools    []modelTool
		Messages []struct{ Content json.RawMessage }
	}
	body, _ := io.ReadAll(r.Body)
	_ = json.Unmarshal(body, &asked)
	var results []json.RawMessage
	for _, m := range asked.Messages {
		var blocks []struct {
			Type    string
			Content json.RawMessage
		}
		_ = json.Unmarshal(m.Content, &blocks) // a text has no results
		for _, b := range blocks {
			if b.Type == "tool_result" {
				results = append(results, b.Content)
			}
		}
	}
	type object = map[string]any
	usage := object{"input_tokens": 1, "output_tokens": 1}
	start, delta, reason := object{"type": "text", "text": ""}, object{"type": "text_delta", "text": "I am done."}, "end_turn"
	if tool, args, has := nextCall(asked.Tools, results); has {
		start = object{"type": "tool_use", "id": fmt.Sprint("toolu_", len(results)), "name": tool.Name, "input": object{}}
		delta, reason = object{"type": "input_json_delta", "partial_json": args}, "tool_use"
	}
	send := streamed(w)
	send("message_start", object{"message": object{"id": "msg_1", "type": "message", "role": "assistant", "model": asked.Model, "content": []any{}, "stop_reason": nil, "usage": usage}})
	send("content_block_start", object{"index": 0, "content_block": start})
	send("content_block_delta", object{"index": 0, "delta": delta})
	send("content_block_stop", object{"index": 0})
	send("message_delta", object{"delta": object{"stop_reason": reason}, "usage": usage})
	send("message_stop", object{})
}

func answerResponses(w http.ResponseWriter, r *http.Request) {
	type namespace struct {
		modelTool
		Tools []modelTool
	}
	var asked struct {
		Tools []namespace
		Input []struct {
			Tools  []namespace // where newer models get them
			Type   string
			Output json.RawMessage
		}
	}
	body, _ := io.ReadAll(r.Body)
	_ = json.Unmarshal(body, &asked)
	for _, m := range asked.Input {
		asked.Tools = append(asked.Tools, m.Tools...)
	}
	var tools []modelTool
	for _, t := range asked.Tools {
		tools = append(tools, t.modelTool)
		for _, in := range t.Tools {
			tools = append(tools, modelTool{t.Name, in.Name})
		}
	}
	var results []json.RawMessage
	for _, m := range asked.Input {
		if m.Type == "function_call_output" {
			results = append(results, m.Output)
		}
	}
	type object = map[string]any
	id := fmt.Sprint("resp_", len(results))
	item := object{"type": "message", "id": "msg_1", "role": "assistant", "content": []any{object{"type": "output_text", "text": "I am done."}}}
	if tool, args, has := nextCall(tools, results); has {
		item = object{"type": "function_call", "id": "fc_" + id, "call_id": "call_" + id, "name": tool.Name, "arguments": args}
		if tool.Namespace != "" {
			item["namespace"] = tool.Namespace
		}
	}
	send := streamed(w)
	send("response.created", object{"response": object{"id": id}})
	send("response.output_item.done", object{"output_index": 0, "item": item})
	send("response.completed", object{"response": object{"id": id, "usage": object{
		"input_tokens": 1, "input_tokens_details": object{"cached_tokens": 0}, "output_tokens": 1, "output_tokens_details": object{"reasoning_tokens": 0}, "total_tokens": 2}}})
}
