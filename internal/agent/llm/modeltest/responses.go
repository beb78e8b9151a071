package modeltest

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/llm"
)

// responses is OpenAI's Responses API, for an account whose responses are not stored.
type responses struct{ openAI }

func (responses) path() string { return "/v1/responses" }

func (p responses) read(s *Server, r *Request) error {
	r.System = text(r.Body["instructions"])
	for i, tool := range objects(r.Body["tools"]) {
		where := fmt.Sprintf("tools[%d]", i)
		if err := cmp.Or(only(where, tool, "type name description parameters strict"), r.addTool(where, tool["name"], tool["parameters"])); err != nil {
			return err
		}
	}
	input, signature := objects(r.Body["input"]), ""
	for i, item := range input {
		where := fmt.Sprintf("input[%d]", i)
		var err error
		switch cmp.Or(text(item["type"]), "message") {
		case "reasoning":
			signature = text(item["encrypted_content"])
			if _, ok := s.takeBack(r, signature); !ok || item["summary"] == nil {
				return refuse("%s: the encrypted content could not be verified", where)
			}
			if i+1 == len(input) || input[i+1]["id"] == nil {
				return refuse("%s: reasoning came without the item that followed it", where)
			}
		case "function_call":
			if behind := s.behind[r.Model+"/"+text(item["call_id"])]; item["id"] != nil && behind != "" && behind != signature {
				return refuse("%s: a call came without its reasoning", where)
			}
			err = p.call(r, where, item)
		case "function_call_output":
			err = cmp.Or(only(where, item, "type call_id output"), p.message(r, llm.ChatMessage{Role: llm.Tool, CallID: text(item["call_id"])}, item["output"]))
		case "message":
			err = cmp.Or(only(where, item, "type id status role content phase"), p.message(r, llm.ChatMessage{Role: text(item["role"])}, item["content"]))
		default:
			err = refuse("%s: unknown type", where)
		}
		if err != nil {
			return err
		}
	}
	return none(r.Body, "messages system max_tokens max_completion_tokens reasoning_effort")
}

func (responses) call(r *Request, where string, item object) error {
	arguments, isText := item["arguments"].(string)
	if id := text(item["call_id"]); id == "" || len(id) > 64 || !isText || item["id"] != nil && !strings.HasPrefix(text(item["id"]), "fc") {
		return refuse("%s: a call needs arguments as a string and a call_id of at most 64 characters; its id begins with fc", where)
	}
	if len(r.Messages) == 0 || r.Last().Role != llm.Assistant {
		r.Messages = append(r.Messages, llm.ChatMessage{Role: llm.Assistant})
	}
	last := &r.Messages[len(r.Messages)-1]
	last.Calls = append(last.Calls, call(item["call_id"], item["name"], arguments))
	return only(where, item, "type id status call_id name arguments")
}

func (responses) message(r *Request, m llm.ChatMessage, content any) (err error) {
	if m.Content = text(content); content == nil {
		return refuse("a message needs content, and a result its output")
	}
	for _, part := range objects(content) {
		switch answer := m.Role == llm.Assistant; {
		case part["type"] == "output_text" && answer, part["type"] == "input_text" && !answer:
			m.Content += text(part["text"])
		case part["type"] == "input_image" && !answer:
			err = cmp.Or(err, addImage(&m, part["image_url"]))
		default:
			return refuse("a message of the role %s cannot have a part of the type %v", m.Role, part["type"])
		}
	}

	if m.Role == "developer" {
		r.System += m.Content
	} else {
		r.Messages = append(r.Messages, m)
	}

	return err
}

func (responses) output(t turn) []object {
	items := []object{}
	if t.Thinking != "" {
		items = append(items, object{"type": "reasoning", "id": "rs_" + t.id, "summary": []object{}, "encrypted_content": nil})
		if include, _ := t.body["include"].([]any); slices.Contains(include, any("reasoning.encrypted_content")) {
			items[0]["encrypted_content"] = t.signature
		}
	}
	part := object{"type": "output_text", "text": t.Text, "annotations": []object{}}
	if t.Fault == Declined {
		part = object{"type": "refusal", "refusal": declined}
	}
	if t.Text != "" || t.Fault == Declined {
		items = append(items, object{"type": "message", "id": "msg_" + t.id, "status": "completed", "role": "assistant", "content": []object{part}})
	}
	for i, call := range t.Calls {
		items = append(items, object{"type": "function_call", "id": fmt.Sprint("fc_", t.id, "_", i), "status": "completed", "call_id": call.ID, "name": call.Name, "arguments": call.Args})
	}
	return items
}

func (p responses) whole(t turn) object {
	response := object{
		"id": "resp_" + t.id, "object": "response", "created_at": 1, "model": t.model, "status": "completed", "error": nil, "incomplete_details": nil, "output": p.output(t),
		"usage": object{
			"input_tokens": Usage.Input, "output_tokens": Usage.Output, "total_tokens": Usage.Input + Usage.Output,
			"input_tokens_details":  object{"cached_tokens": Usage.Cached, "cache_write_tokens": Usage.Written},
			"output_tokens_details": object{"reasoning_tokens": Usage.Output / 2},
		},
	}
	if t.Fault == TooLong {
		response["status"], response["incomplete_details"] = "incomplete", object{"reason": "max_output_tokens"}
	}
	return response
}

func (p responses) events(t turn) (events []object) {
	send := func(kind string, event object) {
		event["type"], event["sequence_number"] = "response."+kind, len(events)
		events = append(events, event)
	}
	begun, whole := p.whole(t), p.whole(t)
	begun["status"], begun["output"], begun["usage"] = "in_progress", []object{}, nil
	send("created", object{"response": begun})
	for i, item := range p.output(t) {
		added, kind, content := maps.Clone(item), "", ""
		switch item["type"] {
		case "message":
			added["content"], kind, content = []object{}, "output_text.delta", t.Text
		case "function_call":
			added["arguments"], kind, content = "", "function_call_arguments.delta", text(item["arguments"])
		default:
			added["encrypted_content"] = "incomplete"
		}
		send("output_item.added", object{"output_index": i, "item": added})
		for _, piece := range pieces(content) {
			send(kind, object{"output_index": i, "content_index": 0, "item_id": item["id"], "delta": piece})
		}
		send("output_item.done", object{"output_index": i, "item": item})
	}
	send(text(whole["status"]), object{"response": whole})
	return events
}

func (responses) breakdown() object {
	return object{"type": "response.failed", "response": object{"status": "failed", "error": object{"code": "server_error", "message": "The server failed."}}}
}
