package llm

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// encodeResponse writes a request of the Responses API. The provider is asked to store nothing, so each request has the
// whole conversation, with the model's reasoning in encrypted form.
func encodeResponse(r request) object {
	input := []object{}
	instructions := r.instructions()
	if instructions != "" && r.mark != nil { // the field instructions cannot have a mark
		input = append(input, object{"type": "message", "role": "developer", "content": r.withMark(inputParts(ChatMessage{Content: instructions}))})
		instructions = ""
	}

	marked := r.markedMessages()
	for i, m := range r.messages {
		switch {
		case m.Role == System:
		case m.Role == Assistant:
			input = append(input, outputItems(m, !r.noPhase)...)
		case m.Role == Tool:
			input = append(input, object{"type": "function_call_output", "call_id": m.CallID, "output": inputContent(m)})
		case slices.Contains(marked, i):
			input = append(input, object{"type": "message", "role": m.Role, "content": r.withMark(inputParts(m))})
		default:
			input = append(input, object{"type": "message", "role": m.Role, "content": inputContent(m)})
		}
	}

	body := object{"input": input, "store": false}
	if instructions != "" {
		body["instructions"] = instructions
	}
	if !r.noExtras {
		body["include"] = []string{"reasoning.encrypted_content"}
	}
	var tools []object
	for _, f := range r.functions { // strict, the default, would make every argument required
		tools = append(tools, object{"type": "function", "name": f.Name, "description": f.Description, "parameters": f.Parameters, "strict": false})
	}
	if tools != nil {
		body["tools"] = tools
	}
	return body
}

func inputContent(m ChatMessage) any {
	if len(m.Images)+len(m.Files) == 0 {
		return m.Content
	}
	return inputParts(m)
}

func inputParts(m ChatMessage) []object {
	parts := []object{{"type": "input_text", "text": m.Content}}
	for _, image := range m.Images {
		parts = append(parts, object{"type": "input_image", "image_url": image.url(), "detail": "auto"})
	}
	return withParts(parts, m.Files, File.responsePart)
}

// outputItems returns an earlier answer as input. Without its phase, OpenAI's newer models may take a remark for a reply.
func outputItems(m ChatMessage, withPhase bool) []object {
	if items := writtenItems(m); items != nil {
		return items
	}
	var items []object
	if m.Content != "" { // as a string, since a list of output_text needs an id and a status
		message := object{"type": "message", "role": Assistant, "content": m.Content}
		if withPhase {
			message["phase"] = phaseOf(m)
		}
		items = append(items, message)
	}
	for _, call := range m.Calls {
		items = append(items, withCall(object{"type": "function_call"}, call))
	}
	return items
}

func phaseOf(m ChatMessage) string {
	if len(m.Calls) > 0 {
		return "commentary"
	}
	return "final_answer"
}

// writtenItems returns the items as the model wrote them, or nil if they cannot go back. They go all or none: the
// endpoint refuses reasoning without the item that followed it, and such an item without its reasoning.
func writtenItems(m ChatMessage) (items []object) {
	if written, _, err := readItems(m.items); err != nil || !m.unedited(written) || m.Content == "" && len(m.Calls) == 0 {
		return nil
	}
	calls := m.Calls
	for _, raw := range m.items {
		item := objectIn(raw)
		maps.DeleteFunc(item, func(_ string, value any) bool { return value == nil })
		switch content, _ := item["content"].([]any); {
		case item["type"] == "function_call" && len(calls) > 0:
			item, calls = withCall(item, calls[0]), calls[1:]
		case item["type"] == "reasoning" && stringOf(item["encrypted_content"]) == "" && len(content) == 0:
			return nil // it only refers to what was not stored
		}
		items = append(items, item)
	}
	return items
}

func withCall(item object, call FunctionCall) object {
	item["call_id"], item["name"], item["arguments"] = call.ID, call.Function.Name, cmp.Or(call.Function.Arguments, "{}")
	return item
}

// readItems returns the answer in a response's output, and why the model declined to give one.
func readItems(items []json.RawMessage) (m ChatMessage, refusal string, err error) {
	var final, commentary []string
	for _, raw := range items {
		var item struct {
			Type, Phase, Name string
			CallID            string `json:"call_id"`
			Arguments         json.RawMessage
			Content           []struct{ Type, Text, Refusal string }
		}
		switch err := json.Unmarshal(raw, &item); {
		case err != nil && (item.Type == "" || item.Type == "message" || item.Type == "function_call"):
			return m, "", err
		case item.Type == "function_call":
			m.Calls = append(m.Calls, newCall(item.CallID, item.Name, argumentsIn(item.Arguments)))
		case item.Type == "message":
			var text strings.Builder
			for _, part := range item.Content {
				if refusal += part.Refusal; part.Type == "output_text" || part.Type == "text" {
					text.WriteString(part.Text)
				}
			}
			if item.Phase == "commentary" {
				commentary = append(commentary, text.String())
			} else {
				final = append(final, text.String())
			}
		}
	}
	if len(final) == 0 && len(m.Calls) > 0 { // remarks on the way are no part of a reply
		final = commentary
	}
	m.Content, m.items = strings.Join(final, "\n\n"), items
	return m, refusal, nil
}

func decodeResponse(body []byte) (reply, error) {
	var response struct {
		Status     string
		Output     []json.RawMessage
		Error      *failure
		Incomplete struct{ Reason string } `json:"incomplete_details"`
	}
	if err := json.Unmarshal(body, &response); err != nil || response.Status == "" && response.Output == nil {
		return reply{failed: response.Error.ifStated()}, err
	}
	m, refusal, err := readItems(response.Output)
	r := reply{message: &m, refusal: refusal, failed: response.Error.ifStated()}
	switch {
	case response.Status == "failed":
		r.ended = "error"
	case endingOf(response.Incomplete.Reason).broken():
		r.ended = response.Incomplete.Reason
	case response.Status != "completed" && response.Status != "", endingOf(response.Incomplete.Reason) == unknownEnd,
		slices.ContainsFunc(response.Output, isIncomplete):
		r.ended = "aborted"
	}
	return r, err
}

// isIncomplete reports whether a text or a call was cut off. Some servers call the response completed all the same.
func isIncomplete(item json.RawMessage) bool {
	var read struct{ Type, Status string }
	_ = json.Unmarshal(item, &read) // readItems reports what is wrong with it
	return read.Status == "incomplete" && read.Type != "reasoning"
}

// A responseStream assembles a response from its finished items. Their deltas are only previews.
type responseStream struct {
	progress
	text     textSink
	remark   bool // the item that is being written is no part of the reply
	begun    int  // items
	items    []json.RawMessage
	response object
}

func newResponseStream(text textSink, _ int) assembler { return &responseStream{text: text} }

func (s *responseStream) add(data []byte) (bool, error) {
	var event struct {
		Type           string
		Item, Response json.RawMessage
		Delta          any
	}
	reader := newPieceReader()
	defer reader.release()
	if kind, piece, ok := reader.responseDelta(data); ok {
		event.Type, event.Delta = kind, piece
	} else if err := json.Unmarshal(data, &event); err != nil {
		return false, err
	}
	s.note(hasWriting(event.Delta), event.Type, s.begun)
	switch kind := strings.TrimPrefix(event.Type, "response."); kind {
	case "output_item.added":
		item := objectIn(event.Item)
		s.begun, s.remark = s.begun+1, item["type"] == "reasoning" || item["phase"] == "commentary"
	case "output_text.delta", "function_call_arguments.delta":
		if s.begun = max(s.begun, 1); kind == "output_text.delta" && !s.remark {
			s.text(stringOf(event.Delta))
		}
	case "output_item.done":
		s.items = append(s.items, event.Item)
	case "completed", "incomplete", "failed":
		if s.response = objectIn(event.Response); s.response != nil && (kind != "completed" || s.response["status"] == nil) {
			s.response["status"] = kind
		}
		return true, nil
	}
	return false, nil
}

func (s *responseStream) soFar() object { return object{"output": s.items} }

func (s *responseStream) whole() object {
	output, _ := s.response["output"].([]any)
	if s.response == nil || s.response["status"] == "completed" && max(len(output), len(s.items)) < s.begun {
		return nil
	}
	if len(s.items) >= len(output) { // some endpoints do not repeat the output at the end
		s.response["output"] = s.items
	}
	return s.response
}
