package toolresult

import (
	"cmp"
	"encoding/json"
	"strings"
)

// Text returns a result without MCP's envelope: its parts, one below the other, and its structured content if no part is
// a text. Binary data must be out already; see SplitBinary. Text reports false if result has no envelope.
// Unlike the text of an error in package toolserver, this is all that a model gets, so it leaves out no part.
func Text(result []byte) (_ string, ok bool) {
	var r struct {
		Content    []json.RawMessage
		Structured json.RawMessage `json:"structuredContent"`
	}
	if json.Unmarshal(result, &r) != nil || r.Content == nil {
		return "", false
	}
	var lines []string
	structured := r.Structured
	for _, raw := range r.Content {
		line, isText := partText(raw)
		if strings.TrimSpace(line) == "" {
			continue
		}
		lines = append(lines, line)
		if isText {
			structured = nil // MCP asks servers to repeat it as a text
		}
	}
	if len(structured) > 0 {
		lines = append(lines, string(structured))
	}
	return strings.Join(lines, "\n"), true
}

// partText returns one part of a result. A part of an unknown type stays JSON, so that nothing is lost.
func partText(raw json.RawMessage) (_ string, isText bool) {
	var p struct {
		Type, Text, Data       string
		URI, Name, Description string
		Resource               struct{ URI, Text, Blob string }
	}
	if json.Unmarshal(raw, &p) != nil {
		return string(raw), false
	}
	if p.Type == "text" || p.Type == "" && p.Text != "" { // a cut may have taken a type that follows the text
		return p.Text, true
	}
	switch p.Type {
	case "image", "audio":
		return p.Data, false // the note that SplitBinary has left
	case "resource":
		return p.Resource.URI + ":\n" + cmp.Or(p.Resource.Text, p.Resource.Blob), false
	case "resource_link":
		return strings.TrimSpace(p.Name + " (" + p.URI + ") " + p.Description), false
	}
	return string(raw), false
}
