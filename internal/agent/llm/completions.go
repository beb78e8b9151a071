package llm

import (
	"encoding/json"
	"slices"
)

// encodeCompletion writes a request for a chat completion.
func encodeCompletion(r request) object {
	body := object{"messages": completionMessages(r)}
	if len(r.functions) > 0 {
		type offered struct {
			Type     string   `json:"type"`
			Function Function `json:"function"`
		}
		tools := make([]offered, len(r.functions))
		for i, f := range r.functions {
			tools[i] = offered{"function", f}
		}
		body["tools"] = tools
	}
	if r.stream && !r.noExtras {
		body["stream_options"] = object{"include_usage": true}
	}
	return body
}

func completionMessages(r request) (messages []any) {
	// An endpoint that writes reasoning_content may demand it also of answers that it did not write. Those of earlier turns
	// get it only on demand: they must not change between requests, or no cache would hold them.
	from := slices.IndexFunc(r.messages, ChatMessage.hasReasoningContent)
	for from > 0 && r.messages[from-1].Role != User {
		from--
	}
	var images []object // a tool's message takes only text, so they follow the last result of a round
	marked := r.markedMessages()
	for i, m := range r.messages {
		switch fill := r.fillReasoning || from >= 0 && i >= from; {
		case m.Role == Assistant && (fill || r.fillSignatures):
			messages = append(messages, filled(m.fields(), fill, r.fillSignatures))
		case slices.Contains(marked, i):
			messages = append(messages, object{"role": m.Role, "content": r.withMark(completionContent(m))})
		case m.Role == User && len(m.Images)+len(m.Files) > 0:
			messages = append(messages, object{"role": User, "content": completionContent(m)})
		case m.written != nil:
			messages = append(messages, m.fields())
		default:
			messages = append(messages, (*plainMessage)(&r.messages[i]))
		}
		if m.Role == Tool && len(m.Images) > 0 {
			images = append(images, completionParts("Images in the result of call "+m.CallID+":", m.Images)...)
		}
		if len(images) > 0 && (i+1 == len(r.messages) || r.messages[i+1].Role != Tool) {
			messages, images = append(messages, object{"role": User, "content": images}), nil
		}
	}
	return messages
}

func (m ChatMessage) hasReasoningContent() bool {
	var read struct {
		Reasoning *string `json:"reasoning_content"`
	}
	return m.Role == Assistant && m.written != nil && json.Unmarshal(m.written, &read) == nil && read.Reasoning != nil
}

// filled gives an answer stand-ins for the reasoning and the signature that it lacks.
func filled(answer object, reasoning, signature bool) object {
	if reasoning && answer["reasoning_content"] == nil {
		answer["reasoning_content"] = " " // some endpoints refuse an empty one
	}
	if calls, _ := answer["tool_calls"].([]any); signature && len(calls) > 0 {
		if first, is := calls[0].(object); is && first["extra_content"] == nil { // Google's word for another model's call
			first["extra_content"] = object{"google": object{"thought_signature": "skip_thought_signature_validator"}}
		}
	}
	return answer
}

func completionContent(m ChatMessage) []object {
	return withParts(completionParts(m.Content, m.Images), m.Files, File.completionPart)
}

func completionParts(text string, images []Image) []object {
	parts := []object{{"type": "text", "text": text}}
	for _, image := range images {
		parts = append(parts, object{"type": "image_url", "image_url": object{"url": image.url()}})
	}
	return parts
}

func decodeCompletion(body []byte) (reply, error) {
	var answer struct {
		Choices []struct {
			finish
			Message ChatMessage `json:"message"`
			Error   *failure    `json:"error"`
		} `json:"choices"`
		Error *failure `json:"error"`
	}
	if err := json.Unmarshal(body, &answer); err != nil || len(answer.Choices) == 0 {
		return reply{failed: answer.Error.ifStated()}, err
	}
	choice := answer.Choices[0]
	m := ChatMessage{Content: choice.Message.Content, Calls: choice.Message.Calls, written: choice.Message.written}
	r := reply{message: &m, ended: choice.reason(), refusal: m.refusal()}
	for _, f := range []*failure{answer.Error, choice.Error} {
		if f != nil && (f.stated || endingOf(r.ended) == brokeDown) {
			r.failed = f
		}
	}
	return r, nil
}
