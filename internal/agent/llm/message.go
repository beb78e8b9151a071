package llm

import (
	"bytes"
	"encoding/json"
	"maps"
	"strings"
)

// ChatMessage is one contribution to a conversation. An answer keeps all that its endpoint wrote into it, because
// many endpoints refuse a conversation in which the model's reasoning, or the signature of a call, is missing.
type ChatMessage struct {
	Role    string         `json:"role"`
	Content string         `json:"content"`
	Calls   []FunctionCall `json:"tool_calls,omitempty"`   // by the assistant
	CallID  string         `json:"tool_call_id,omitempty"` // the call that a tool answers
	// Usage is set by Chat.Answer, also beside an error. It is nil if the request certainly used no tokens.
	Usage *TokenUsage `json:"-"`
	// Images belong to a tool's result, or to a user's message. A model that refuses them gets a note instead.
	Images []Image `json:"-"`
	// Files belong to a user's message. They are sent with it, and never stored with it.
	Files []File `json:"-"`
	// Omitted is set by Chat.Answer. It names the tools that the endpoint has just refused, and that are left out for
	// the rest of the conversation.
	Omitted []string `json:"-"`
	// ReasoningDropped is set by Chat.Answer. The endpoint has just refused the model's earlier reasoning, which is left
	// out for the rest of the conversation.
	ReasoningDropped bool `json:"-"`

	origin      string            // the model that wrote it; see Chat.origin
	written     json.RawMessage   // the whole of a chat completion's message; nil for any other
	items       []json.RawMessage // the output items or content blocks of an answer in another protocol
	position    int               // how many messages preceded it, if its thinking is bound to them; else 0
	workarounds *workarounds      // that its request needed; not stored
}

// extra is what a stored message has beyond a chat completion's, under the key extraKey. No endpoint gets it.
type extra struct {
	Origin   string            `json:"origin,omitempty"`
	Items    []json.RawMessage `json:"items,omitempty"`
	Images   []Image           `json:"images,omitempty"`
	Position int               `json:"position,omitempty"`
}

const extraKey = "tenure"

// Image is a picture for the model to look at.
type Image struct {
	MediaType string `json:"media_type"` // such as image/png
	Data      string `json:"data"`       // in base64
}

func (i Image) url() string { return "data:" + i.MediaType + ";base64," + i.Data }

// FunctionCall is a tool that the model wants called.
type FunctionCall struct {
	ID       string `json:"id"`
	Type     string `json:"type"`
	Function struct {
		Name      string `json:"name"`
		Arguments string `json:"arguments"` // JSON, as the model wrote it
	} `json:"function"`
}

func newCall(id, name, arguments string) FunctionCall {
	call := FunctionCall{ID: id, Type: "function"}
	call.Function.Name, call.Function.Arguments = name, arguments
	return call
}

// argumentsIn returns a call's arguments, which are JSON within a string, or on some servers the JSON itself.
func argumentsIn(raw json.RawMessage) (arguments string) {
	if json.Unmarshal(raw, &arguments) != nil {
		return string(raw)
	}
	return arguments
}

// text is a message's content: a text, or a list of parts, of which some are texts.
type text string

func (t *text) UnmarshalJSON(content []byte) error {
	if bytes.HasPrefix(content, []byte(`"`)) {
		return json.Unmarshal(content, (*string)(t))
	}
	var parts []struct {
		Type string `json:"type"`
		Text string `json:"text"`
	}
	if json.Unmarshal(content, &parts) != nil {
		return json.Unmarshal(content, (*string)(t))
	}
	var all strings.Builder
	for _, p := range parts {
		if p.Type == "text" {
			all.WriteString(p.Text)
		}
	}
	*t = text(all.String())
	return nil
}

// UnmarshalJSON implements json.Unmarshaler.
func (m *ChatMessage) UnmarshalJSON(written []byte) error {
	type plain ChatMessage
	read := struct {
		*plain
		Content text `json:"content"`
		Calls   []struct {
			ID, Type string
			Function struct {
				Name      string
				Arguments json.RawMessage
			}
		} `json:"tool_calls"`
		Extra extra `json:"tenure"`
	}{plain: (*plain)(m)}
	err := json.Unmarshal(written, &read)
	m.Content, m.written = string(read.Content), append(json.RawMessage(nil), written...)
	m.origin, m.items, m.Images = read.Extra.Origin, read.Extra.Items, read.Extra.Images
	m.position = read.Extra.Position

	m.Calls = nil
	for i, call := range read.Calls {
		m.Calls = append(m.Calls, newCall(call.ID, call.Function.Name, argumentsIn(call.Function.Arguments)))
		m.Calls[i].Type = call.Type
	}
	return err
}

// refusal returns why the model declined to answer, or "".
func (m ChatMessage) refusal() string {
	if !bytes.Contains(m.written, []byte(`"refusal"`)) {
		return ""
	}
	var read struct {
		Refusal string
		Content []struct{ Refusal string }
	}
	_ = json.Unmarshal(m.written, &read) // content is usually a string
	for _, part := range read.Content {
		read.Refusal += part.Refusal
	}
	return read.Refusal
}

// MarshalJSON implements json.Marshaler. The result is a message of a chat completion, with one more key if m has
// images or comes from a Chat with an API.
func (m ChatMessage) MarshalJSON() ([]byte, error) {
	if m.written == nil && m.origin == "" && len(m.Images) == 0 {
		return json.Marshal(plainMessage(m))
	}
	all := m.fields()
	if m.origin != "" || len(m.Images) > 0 {
		all[extraKey] = extra{m.origin, m.items, m.Images, m.position}
	}
	return json.Marshal(all)
}

// plainMessage encodes only the fields that every endpoint knows.
type plainMessage ChatMessage

// fields returns m as a message of a chat completion, with all that its endpoint wrote into it.
func (m ChatMessage) fields() object {
	ours, _ := json.Marshal(plainMessage(m)) // strings always encode
	all := objectIn(m.written)
	if all == nil {
		return objectIn(ours)
	}
	delete(all, extraKey)
	if len(m.Calls) == 0 {
		delete(all, "tool_calls") // vLLM writes an empty list, and templates of its models refuse to read one
	}
	merge(all, objectIn(ours))
	return all
}

// An object is a JSON object.
type object = map[string]any

// objectIn decodes a JSON object and keeps its numbers as they are written. It returns nil for anything else.
func objectIn(text []byte) (o object) {
	d := json.NewDecoder(bytes.NewReader(text))
	if d.UseNumber(); d.Decode(&o) != nil {
		return nil
	}
	return o
}

// textOf returns the text among the parts of a content.
func textOf(parts []any) string {
	var all strings.Builder
	for _, part := range parts {
		if p, _ := part.(object); p["type"] == "text" {
			s, _ := p["text"].(string)
			all.WriteString(s)
		}
	}
	return all.String()
}

// merge returns what an endpoint wrote, with our values in it. Its parts of a content stay unless the text has been
// edited, and fields that are null go: some endpoints write these and refuse to read them.
func merge(written, ours any) any {
	switch ours := ours.(type) {
	case map[string]any:
		if all, is := written.(map[string]any); is {
			for key, value := range ours {
				all[key] = merge(all[key], value)
			}
			maps.DeleteFunc(all, func(_ string, value any) bool { return value == nil })
			return all
		}
	case []any:
		if all, is := written.([]any); is && len(all) == len(ours) {
			for i, value := range ours {
				all[i] = merge(all[i], value)
			}
			return all
		}
	case string:
		if parts, is := written.([]any); is && textOf(parts) == ours {
			return parts
		}
	}
	return ours
}
