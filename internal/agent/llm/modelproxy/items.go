package modelproxy

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// This file reads calls, results and text. Answers and the history in a request have them in the same forms.

// An item is a call or a result. Its values are as they were written, and slices of the request or the answer.
type item struct {
	id      string
	tool    string // of a call
	value   []byte // a call's input, or a result's content
	written string // a call's type in the protocol

	isResult bool
	failed   bool   // the agent has marked the result as an error
	key      uint64 // of a result; see history
}

// text returns the first of the named members that says something.
func (o object) text(names ...string) string { return textOf(o.first(names...)) }

func (o object) first(names ...string) []byte {
	for _, name := range names {
		if o.has(name) {
			return o[name]
		}
	}

	return nil
}

// objectIn returns the members of an object, and none for any other value.
func objectIn(value []byte) object {
	if len(value) == 0 {
		return nil
	}

	o, _ := readObject(value)

	return o
}

// itemsIn tells add of the calls or the result that a message, a block or an item of the input is or has.
func itemsIn(o object, add func(item)) {
	switch kind := o.text("type"); {
	case kind == "tool_use", strings.HasSuffix(kind, "_call"):
		tool := cmp.Or(o.text("name"), strings.TrimSuffix(kind, "_call"))
		if space := o.text("namespace"); space != "" && space != "functions" {
			tool = space + "." + tool
		}

		input := o.first("partial_json", "arguments", "input", "action", "actions", "operation")
		add(item{id: o.text("call_id", "id"), tool: tool, value: input, written: kind})
	case kind == "tool_result", strings.HasSuffix(kind, "_output"), o.text("role") == "tool":
		failed := o.has("is_error") || o.text("status") == "failed"
		id := o.text("tool_use_id", "tool_call_id", "call_id", "id")
		add(item{id: id, value: o.first("content", "output", "tools"), isResult: true, failed: failed, written: kind})
	case o.has("tool_calls"):
		for _, one := range plainjson.Parts(o["tool_calls"]) {
			call := objectIn(one)
			inner := objectIn(call.first("function", "custom"))
			add(item{id: call.text("id"), tool: inner.text("name"), value: inner.first("arguments", "input"), written: call.text("type")})
		}
	}
}

// input returns a call's input as JSON with one spelling, so that an escape neither hides a secret nor makes two calls
// differ. Arguments that come as JSON within a string are unpacked. whole is false if they should be JSON and are not.
func (it item) input() (_ json.RawMessage, whole bool) {
	text := cmp.Or(textOf(it.value), "{}")
	isFreeText := strings.HasPrefix(it.written, "custom")

	var value any = text
	if whole = !isFreeText && json.Valid([]byte(text)); whole {
		decoder := json.NewDecoder(strings.NewReader(text))
		decoder.UseNumber()
		_ = decoder.Decode(&value) // it is valid
	}

	input, _ := plainjson.Marshal(value) // it was decoded from JSON

	return input, whole || isFreeText
}

// failedCommand matches how Codex begins the result of a command that has failed. Its protocol has no member for that.
var failedCommand = lazy.Regexp(`^(?:(?:Chunk ID|Wall time): .*\n)*(?:Process exited with code|Exit code:) -?[1-9]`)

// output returns the text of a result, with a note in place of each part that is no text.
func (it item) output() (_ string, failed bool) {
	content := it.value
	if !bytes.HasPrefix(content, []byte("[")) && !bytes.HasPrefix(content, []byte("{")) {
		text := textOf(content)
		return text, it.failed || failedCommand.MatchString(text)
	}

	if content[0] == '{' {
		content = fmt.Appendf(nil, "[%s]", content)
	}

	var text strings.Builder
	failed = it.failed
	for _, value := range plainjson.Parts(content) {
		if text.Len() > 0 {
			text.WriteByte('\n')
		}

		switch part := objectIn(value); {
		case part["text"] != nil:
			text.WriteString(part.text("text"))
		case part["outcome"] != nil:
			text.WriteString(part.text("stdout") + part.text("stderr"))
			failed = failed || objectIn(part["outcome"]).text("exit_code") != "0"
		default:
			fmt.Fprintf(&text, "[%s is not recorded]", cmp.Or(part.text("type"), "a part"))
		}
	}

	return text.String(), failed || failedCommand.MatchString(text.String())
}

// said is what a model has written in an answer, apart from its reasoning.
type said struct {
	text  []byte
	calls []item
}

// read takes in an answer that is not streamed, or a part of one.
func (s *said) read(value []byte, depth int) {
	o := objectIn(value)
	kind := o.text("type")
	if depth == maxDepth || strings.Contains(kind, "reasoning") {
		return
	}

	itemsIn(o, func(call item) {
		if !call.isResult {
			s.calls = append(s.calls, call)
		}
	})
	if kind == "message" && len(s.text) > 0 {
		s.text = append(s.text, "\n\n"...)
	}

	if o.has("message") {
		s.read(o["message"], depth+1)
	}

	content := o.first("content", "output", "choices", "text", "refusal") // a response's own text is an object of settings
	if bytes.HasPrefix(content, []byte(`"`)) {
		s.text = append(s.text, textOf(content)...)
	} else if bytes.HasPrefix(content, []byte("[")) {
		for _, part := range plainjson.Parts(content) {
			s.read(part, depth+1)
		}
	}
}

// failureIn returns what an answer or an event says about its error, or "".
func failureIn(data []byte) string {
	if !json.Valid(data) {
		return ""
	}

	o := objectIn(bytes.TrimSpace(data))
	if o.has("response") {
		o = objectIn(o["response"])
	}

	return cmp.Or(objectIn(o["error"]).text("message"), o.text("error", "message"))
}
