package model

import (
	"encoding/json"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/agent/llm"
	"github.com/seat-tenure/tenure/internal/agent/runner"
	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// minAbridged is the size in bytes below which shortening a text is not worth what is lost.
const minAbridged = 1 << 10

// shrink shortens, in place, a conversation that overflowed the model's context, and reports whether it could. The
// size of the context is unknown, so each call cuts the longest texts to half of the longest. What the model can
// fetch again goes first, and the mail last. No message is removed: the model must know which calls it has made.
func shrink(said []llm.ChatMessage) bool {
	for _, texts := range []func(*llm.ChatMessage, func(string) string){editCalls, editMemory, editMail} {
		longest := 0
		for i := range said {
			texts(&said[i], func(text string) string { longest = max(longest, len(text)); return text })
		}
		if shrinkFile(said, longest) || longest <= imageWeight && halveImages(said) {
			return true
		}
		if longest > minAbridged {
			for i := range said {
				texts(&said[i], func(text string) string { return abridge(text, longest/2) })
			}
			return true
		}
	}
	return false
}

const abridgedNotice = "\n[… shortened: the middle is left out because the whole does not fit your context …]\n"

// abridge shortens text to limit bytes. It keeps the end too, where totals and errors tend to be.
func abridge(text string, limit int) string {
	if len(text) <= limit {
		return text
	}
	quarter := (limit - len(abridgedNotice)) / 4
	return shorten.Middle(text, 3*quarter, abridgedNotice, quarter)
}

// editJSON edits a JSON value as text. A changed value becomes {"shortened": text}, so that it is still JSON.
func editJSON(value string, edit func(string) string) string {
	wrapped := struct {
		Text string `json:"shortened"`
	}{value}
	if strings.HasPrefix(value, `{"shortened":`) {
		_ = json.Unmarshal([]byte(value), &wrapped) // else Text is the whole value
	}
	before := wrapped.Text
	if wrapped.Text = edit(before); wrapped.Text == before {
		return value
	}
	out, _ := json.Marshal(wrapped) // a string always encodes
	return string(out)
}

func editCalls(m *llm.ChatMessage, edit func(string) string) {
	if m.Role == llm.Tool {
		m.Content = edit(m.Content)
	}
	for i := range m.Calls {
		m.Calls[i].Function.Arguments = editJSON(m.Calls[i].Function.Arguments, edit)
	}
}

func editMemory(m *llm.ChatMessage, edit func(string) string) {
	t := turnIn(m)
	for key, value := range map[string]json.RawMessage{`"memory":`: t.Memory, `"thread":`: t.Thread, `"documents":`: t.Documents} {
		m.Content = strings.Replace(m.Content, key+string(value), key+editJSON(string(value), edit), 1)
	}
}

func editMail(m *llm.ChatMessage, edit func(string) string) {
	t := turnIn(m)
	for _, e := range append(t.Events, t.Resume.Events...) {
		m.Content = strings.Replace(m.Content, `"data":`+string(e.Data), `"data":`+editJSON(string(e.Data), edit), 1)
	}
}

// turnTexts are the parts of a turn line that may be shortened.
type turnTexts struct {
	Memory, Thread json.RawMessage
	Documents      json.RawMessage
	Events         []runner.TriggerEvent
	Resume         struct{ Events, Results []runner.TriggerEvent }
}

// turnIn decodes the turn line that m begins with, if any. A reflection has nothing to shorten: when it overflows, it
// is retried with fewer turns.
func turnIn(m *llm.ChatMessage) (t turnTexts) {
	if m.Role != llm.User || json.NewDecoder(strings.NewReader(m.Content)).Decode(&t) != nil ||
		len(t.Events) > 0 && t.Events[0].Type == events.ReflectionDue {
		return turnTexts{}
	}
	return t
}

// maxBytesPerToken is about twice what tokenizers achieve on prose or JSON.
const maxBytesPerToken = 8

// promptSize is the size of a request as it was sent, and as the endpoint counted it.
type promptSize struct{ bytes, tokens int64 }

// truncated reports whether the endpoint seems to have dropped part of a request: it counts too few tokens, or no more
// than for the much shorter request before.
func (p promptSize) truncated(before promptSize) bool {
	return p.bytes > 16<<10 && p.bytes > p.tokens*maxBytesPerToken || p.bytes > before.bytes+2<<10 && p.tokens < before.tokens
}
