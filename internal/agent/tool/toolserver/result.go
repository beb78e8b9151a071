package toolserver

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	"github.com/seat-tenure/tenure/internal/agent/tool"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
	"github.com/seat-tenure/tenure/internal/lib/subprocess"
)

const (
	maxResult = 1 << 20 // bytes of a result that are passed on, unless Spec.Result says otherwise
	maxError  = 4 << 10 // and of an error
)

// result is the result of a tool. Its parts stay undecoded, so numbers keep every digit.
type result struct {
	Content    []json.RawMessage `json:"content"`
	Structured *json.RawMessage  `json:"structuredContent,omitempty"`
	IsError    bool              `json:"isError,omitempty"`

	partial bool // its end was not read
}

type textContent struct {
	Type string `json:"type"`
	Text string `json:"text"`
}

func textResult(text string) result {
	content, _ := json.Marshal(textContent{"text", text}) // strings always encode
	return result{Content: []json.RawMessage{content}}
}

// result prepares what the server returned for an agent.
func (s *server) result(raw json.RawMessage) (json.RawMessage, error) {
	var r result
	if json.Unmarshal(normalize(raw), &r) != nil {
		return nil, &tool.UnheardError{Err: fmt.Errorf("the server %s may have done the call, and its answer is not the result of a tool", s.Name)}
	}
	if r.Content == nil { // agents expect a list
		r.Content = []json.RawMessage{}
	}
	return s.outcome(r)
}

// outcome returns a result as a tool does.
func (s *server) outcome(r result) (json.RawMessage, error) {
	value, err := r.bounded(cmp.Or(s.Result, maxResult), s.hide)
	if err == nil && r.IsError {
		return nil, &tool.ResultError{Text: s.brief(r.text(), "an error without a text"), Result: value}
	}
	return value, err
}

// bounded encodes the result without secrets. One that is too long is cut, and says so.
func (r result) bounded(most int, hide subprocess.Hide) (json.RawMessage, error) {
	whole, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	if len(whole) <= most && !r.partial {
		if clean := hide.Replace(string(whole)); len(clean) <= most {
			return json.RawMessage(clean), nil
		}
	}
	said := fmt.Sprintf("The result has %d bytes, which is too much. It begins with:\n", len(whole))
	if r.partial {
		said = "The result is too long. It begins with:\n"
	}
	text, _ := hide.Beginning(r.text(), most/2)
	for room := most / 2; ; room /= 2 { // what is escaped takes more room
		short := textResult(said + shorten.Bytes(text, room, ""))
		if short.IsError = r.IsError; r.Structured != nil {
			short.Structured = new(json.RawMessage(fmt.Sprintf(`{"cut":%q}`, said+"see the text")))
		}
		if cut, err := json.Marshal(short); err != nil || len(cut) <= most || room == 0 {
			return cut, err
		}
	}
}

// text returns the texts of the result, or its structured content if it has none.
func (r result) text() string {
	var texts []string
	for _, raw := range r.Content {
		var c struct {
			Text     string
			Resource struct{ Text string }
		}
		if json.Unmarshal(raw, &c) == nil && c.Text+c.Resource.Text != "" {
			texts = append(texts, c.Text+c.Resource.Text)
		}
	}
	if len(texts) == 0 && r.Structured != nil {
		return string(*r.Structured)
	}
	return strings.Join(texts, "\n")
}

// normalize respells the strings of valid JSON as encoding/json would, and leaves all else alone. Many servers escape
// whatever is not ASCII, which costs a model tokens and could disguise a secret.
func normalize(raw []byte) []byte {
	raw = bytes.ToValidUTF8(raw, []byte("\ufffd"))
	if !bytes.Contains(raw, []byte(`\u`)) && !bytes.Contains(raw, []byte(`\/`)) {
		return raw
	}
	var out []byte
	copied := 0
	dec := json.NewDecoder(bytes.NewReader(raw))
	dec.UseNumber()
	for {
		token, err := dec.Token()
		if err != nil {
			return append(out, raw[copied:]...)
		}
		if text, ok := token.(string); ok {
			before, _, _ := bytes.Cut(raw[copied:], []byte(`"`))
			quoted, _ := json.Marshal(text) // strings always encode
			out, copied = append(append(out, before...), quoted...), int(dec.InputOffset())
		}
	}
}

// brief shortens what the server says, and removes the secrets. It returns empty for a text without words.
func (s *server) brief(text, empty string) string {
	if strings.TrimSpace(text) == "" {
		return empty
	}
	text, cut := s.hide.Beginning(text, maxError)
	if cut {
		text += "…"
	}
	return text
}

// hidden removes the secrets from an error that quotes the server, and shortens it.
func (s *server) hidden(err error) error {
	return errors.New(s.brief(err.Error(), "an error without a text"))
}
