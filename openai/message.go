package openai

import (
	"bytes"
	"encoding/json"
	"errors"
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
	// Omitted is set by Chat.Answer. It names the tools that the endpoint has just refused, and that are left out for
	// the rest of the conversation.
	Omitted []string `json:"-"`

	written json.RawMessage // by the endpoint; nil for a message of ours
}

// Image is a picture for the model to look at.
type Image struct {
	MediaType string `json:"media_type"` // such as image/png
	Data      string `json:"data"`       // in base64
}

// FunctionCall is a tool that the model wants called.
type FunctionCall struct {
	ID       string `json:"id"`
	Type     string `json:"type"`
	Function struct {
		Name      string `json:"name"`
		Arguments string `json:"arguments"` // JSON, as the model wrote it
	} `json:"function"`
}

// text is a message's content: a text, or a list of parts, of which some are texts.
type text string

func (t *text) UnmarshalJSON(content []byte) error {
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
	}{plain: (*plain)(m)}
	err := json.Unmarshal(written, &read)
	m.Content, m.written = string(read.Content), append(json.RawMessage(nil), written...)
	return err
}

// refusal returns why the model declined to answer, or "".
func (m ChatMessage) refusal() string {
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

// MarshalJSON implements json.Marshaler.
func (m ChatMessage) MarshalJSON() ([]byte, error) {
	type plain ChatMessage
	ours, err := json.Marshal(plain(m))
	if m.written == nil || err != nil {
		return ours, err
	}
	var whole, known any
	if err := errors.Join(decode(m.written, &whole), decode(ours, &known)); err != nil {
		return nil, err
	}
	if all, is := whole.(map[string]any); is && len(m.Calls) == 0 {
		delete(all, "tool_calls") // vLLM writes an empty list, and templates of its models refuse to read one
	}
	return json.Marshal(merge(whole, known))
}

func decode(text []byte, into *any) error {
	d := json.NewDecoder(bytes.NewReader(text))
	d.UseNumber()
	return d.Decode(into)
}

// merge returns what an endpoint wrote, with our values in it. Its parts of a content stay, and fields that are null go:
// some endpoints write these and refuse to read them.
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
		if parts, is := written.([]any); is {
			return parts
		}
	}
	return ours
}
