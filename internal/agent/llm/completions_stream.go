package llm

import (
	"encoding/json"
	"slices"
)

// A completionStream assembles a chat completion from its chunks. It keeps fields that it does not know, since each
// provider has its own for reasoning.
type completionStream struct {
	progress
	text    textSink
	message object
	calls   []streamedCall
	ended   string
	failed  json.RawMessage
	usage   json.RawMessage

	maxCalls int
}

type streamedCall struct {
	index  string // "" if the endpoint numbers no calls
	fields object
}

func newCompletionStream(text textSink, maxCalls int) assembler {
	return &completionStream{text: text, message: object{}, maxCalls: maxCalls}
}

func (s *completionStream) add(data []byte) (bool, error) {
	piece := newPieceReader()
	defer piece.release()
	if piece.chunk(data) {
		piece.teach(&s.frame, data)
		written := s.extend(piece.delta)
		s.note(written, len(s.calls), s.ended, s.usage != nil)
		return false, nil
	}
	var chunk struct {
		Choices []struct {
			finish
			Index int             `json:"index"`
			Delta json.RawMessage `json:"delta"`
			Error json.RawMessage `json:"error"`
			Usage json.RawMessage `json:"usage"`
		} `json:"choices"`
		Usage json.RawMessage `json:"usage"`
		Groq  json.RawMessage `json:"x_groq"`
	}
	if err := json.Unmarshal(data, &chunk); err != nil {
		return false, err
	}
	written := false
	for _, choice := range chunk.Choices {
		if choice.Index != 0 {
			continue
		}
		written = s.extend(objectIn(choice.Delta))
		s.ended = laterReason(s.ended, choice.reason())
		s.failed, s.usage = newer(s.failed, choice.Error), newer(s.usage, choice.Usage)
	}
	if why := objectIn(chunk.Groq)["error"]; why != nil && why != "" { // Groq has stopped the stream early
		s.ended = laterReason(s.ended, "error")
	}
	s.usage = newer(s.usage, chunk.Usage)
	s.note(written, len(s.calls), s.ended, s.usage != nil)
	return false, nil // the usage follows the end of the answer
}

// extend adds a delta, and reports whether the model has written something in it.
func (s *completionStream) extend(delta object) (written bool) {
	written = hasWriting(delta)
	if written && s.ended != "" && endingOf(s.ended) == unknownEnd { // that was the server's word for going on
		s.ended = ""
	}
	calls, _ := delta["tool_calls"].([]any)
	for _, call := range calls {
		if fields, is := call.(object); is {
			s.addCall(fields)
		}
	}
	delete(delta, "tool_calls")
	s.text(stringOf(delta["content"]))
	parts, _ := delta["content"].([]any)
	for _, part := range parts {
		if part, _ := part.(object); part["type"] == "text" {
			s.text(stringOf(part["text"]))
		}
	}
	addDelta(s.message, delta)
	return written
}

// newer returns value unless it is missing or null.
func newer(old, value json.RawMessage) json.RawMessage {
	if len(value) == 0 || string(value) == "null" {
		return old
	}
	return value
}

// addCall adds a piece to the call that it continues, or begins one. Some endpoints give calls no index, or all the
// same one: then a piece with a name of its own begins the next, unless it has the id of the last.
func (s *completionStream) addCall(piece object) {
	index, _ := piece["index"].(json.Number)
	delete(piece, "index")
	id := stringOf(piece["id"])
	for _, call := range slices.Backward(s.calls) {
		if index != "" && call.index != string(index) {
			continue
		}
		known, named := stringOf(call.fields["id"]), nameOf(piece) != "" && nameOf(call.fields) != ""
		if named && (id != "" && id != known || id == "" && index == "") {
			break
		}
		if known != "" {
			delete(piece, "id")
		}
		addDelta(call.fields, piece)
		return
	}
	if len(s.calls) <= s.maxCalls { // one more is enough to refuse the answer
		s.calls = append(s.calls, streamedCall{string(index), piece})
	}
}

func nameOf(call object) string {
	function, _ := call["function"].(object)
	return stringOf(function["name"])
}

// streamedTexts are the fields whose pieces add up. Any other is sent whole, once or in every chunk.
var streamedTexts = []string{"content", "refusal", "reasoning", "reasoning_content", "reasoning_text", "thinking", "text", "summary", "arguments", "name"}

// addDelta adds a piece of an object to what came before.
func addDelta(to, delta object) {
	for key, value := range delta {
		switch value := value.(type) {
		case nil:
		case string:
			switch parts, inParts := to[key].([]any); {
			case value == "" && to[key] != nil, key == "name" && value == stringOf(to[key]):
			case inParts: // Mistral thinks in parts, and then answers in strings
				to[key] = addParts(parts, []any{object{"type": "text", "text": value}})
			case slices.Contains(streamedTexts, key):
				extend(to, key, value)
			default:
				to[key] = value
			}
		case []any:
			parts, _ := to[key].([]any)
			if text := stringOf(to[key]); text != "" {
				parts = []any{object{"type": "text", "text": text}}
			}
			to[key] = addParts(parts, value)
		case object:
			if inner, is := to[key].(object); is {
				addDelta(inner, value)
			} else {
				to[key] = value
			}
		default:
			to[key] = value
		}
	}
}

// streamedParts are the types of parts that arrive in pieces. A signature is the last piece of its part.
var streamedParts = []string{"text", "thinking", "reasoning.text", "reasoning.summary"}

func addParts(parts, more []any) []any {
	for _, part := range more {
		var last object
		if len(parts) > 0 {
			last, _ = parts[len(parts)-1].(object)
		}
		next, _ := part.(object)
		kind := stringOf(next["type"])
		before, _ := last["index"].(json.Number)
		index, _ := next["index"].(json.Number)
		if slices.Contains(streamedParts, kind) && kind == stringOf(last["type"]) && index == before && stringOf(last["signature"]) == "" {
			addDelta(last, next)
		} else {
			parts = append(parts, part)
		}
	}
	return parts
}

// whole needs a finish_reason. [DONE] does not prove an end: a proxy sends it when its own source has broken off.
func (s *completionStream) whole() object {
	if s.ended == "" {
		return nil
	}
	return s.soFar()
}

func (s *completionStream) soFar() object {
	var calls []object
	for _, call := range s.calls {
		calls = append(calls, call.fields)
	}
	s.message["tool_calls"] = calls
	return object{"choices": []object{{"message": s.message, "finish_reason": s.ended, "error": s.failed}}, "usage": s.usage}
}
