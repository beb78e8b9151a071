package answer

import (
	"bytes"
	"encoding/json"
	"slices"
)

// IsError reports whether the member error of an answer, a choice or an event reports one. Some servers always write an
// empty one.
func IsError(member json.RawMessage) bool {
	var value any
	_ = json.Unmarshal(member, &value) // a missing member is no error
	return saysSomething(value)
}

// Failed reports whether an event with that name, or a whole answer, is an error.
func Failed(name string, data []byte) bool {
	if name == "error" {
		return true
	}
	if !bytes.Contains(data, []byte(`"error"`)) {
		return false
	}

	var event struct{ Type, Error any }
	_ = json.Unmarshal(data, &event) // what cannot be read reports no error

	return event.Type == "error" || saysSomething(event.Error)
}

// An Outcome is what an event or a whole answer shows of the model's work.
type Outcome struct {
	Failed bool // it, its response or one of its choices has an error
	Wrote  bool // the model has written something, or has begun to think
}

// OutcomeOf reads an event with that name, or a whole answer, in any of the protocols.
func OutcomeOf(name string, data []byte) Outcome {
	type response struct {
		Status string
		Output any
	}
	var event struct {
		response
		Response             response
		Type                 string
		Content, Delta, Item any
		Block                any `json:"content_block"`
		Choices              []struct {
			Message, Delta map[string]any
			Text, Error    any
		}
	}
	_ = json.Unmarshal(data, &event) // a member of another type must not spoil the rest

	failed := Failed(name, data) || event.Type == "response.failed" || event.Status == "failed"
	written := []any{event.Output, event.Response.Output, event.Content, event.Delta, event.Item, event.Block}
	for _, c := range event.Choices {
		delete(c.Message, "role")
		delete(c.Delta, "role")
		written = append(written, c.Message, c.Delta, c.Text)
		failed = failed || saysSomething(c.Error)
	}

	return Outcome{Failed: failed, Wrote: saysSomething(written)}
}

// saysSomething reports whether decoded JSON has a value other than null, false, 0 and "".
func saysSomething(value any) bool {
	switch value := value.(type) {
	case []any:
		return slices.ContainsFunc(value, saysSomething)
	case map[string]any:
		for _, member := range value {
			if saysSomething(member) {
				return true
			}
		}
		return false
	}

	return !slices.Contains([]any{nil, false, 0.0, ""}, value)
}
