package chatstyle

import (
	"bytes"
	"encoding/json"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// line is a turn line, as docs/reference/exec-protocol.md describes it. In a history it has only the mail and the time.
type line struct {
	Type      string
	Attempt   int // 0 in a history
	Now       time.Time
	Readers   string
	Notice    string // what the node has to say about the conversation; it is added to requests, and never stored
	Events    []mail
	Thread    json.RawMessage
	Memory    json.RawMessage
	Documents json.RawMessage
	OpenJobs  []openJob `json:"open_jobs"`
	Before    []pastCall
	// Resume is there only if the messages of the work so far are not.
	Resume *struct {
		State           json.RawMessage
		Events, Results []mail
		Calls           []pastCall
	}
}

// mail is an event of a turn line. That of a turn which only memory has kept lacks an id and a type.
type mail struct {
	ID, Type        string
	Time            time.Time
	Data            json.RawMessage
	Sender          string
	SenderName      string `json:"sender_name"`
	Actor           string
	Source, Subject string
	Attachments     []events.Attachment
}

type openJob struct {
	ID, Tool, Question, Brief string
	Kind                      events.JobKind
	Due                       string
	Args                      json.RawMessage
}

// pastCall is a call and what became of it.
type pastCall struct {
	Tool, Outcome, Why string
	Args, Value        json.RawMessage
}

// readLine reports false for a remark of the node, such as a correction.
func readLine(content string) (l line, ok bool) {
	ok = json.Unmarshal([]byte(content), &l) == nil
	return l, ok
}

// mail returns all that the line shows, oldest first.
func (l line) mail() []mail {
	if l.Resume == nil {
		return l.Events
	}
	return slices.Concat(l.Resume.Events, l.Resume.Results, l.Events)
}

// shortened returns the text of a value that was too long, and has become {"shortened": text}.
func shortened(value json.RawMessage) (text string, ok bool) {
	var wrapped map[string]string
	if !bytes.HasPrefix(value, []byte(`{"shortened":`)) || json.Unmarshal(value, &wrapped) != nil || len(wrapped) != 1 {
		return "", false
	}
	return wrapped["shortened"], true
}

// unwrapped returns what is left of a value that may have been shortened: JSON of the same shape if that can be had, and
// otherwise a string.
func unwrapped(value json.RawMessage) json.RawMessage {
	text, cut := shortened(value)
	if !cut {
		return value
	}
	if mended, ok := mend(text); ok {
		return mended
	}
	value, _ = json.Marshal(text) // a string always encodes
	return value
}

// asText returns a string as its text, as it does an object that has nothing but a text. Any other value stays JSON.
func asText(value json.RawMessage) string {
	var text string
	if len(value) == 0 || json.Unmarshal(value, &text) == nil {
		return text
	}
	fields := fieldsOf(value)
	if text, ok := fields.take("text"); ok && len(fields) == 0 {
		return text
	}
	return compact(value)
}

// fields are the members of an object. They are a sender's, so keys match exactly, unlike those of a struct.
type fields map[string]json.RawMessage

// fieldsOf returns nil for a value that is not an object.
func fieldsOf(value json.RawMessage) (f fields) {
	_ = json.Unmarshal(value, &f)
	return f
}

// take removes a member that is a string, and returns it.
func (f fields) take(key string) (text string, ok bool) {
	if !bytes.HasPrefix(f[key], []byte(`"`)) || json.Unmarshal(f[key], &text) != nil {
		return "", false
	}
	delete(f, key)
	return text, true
}

// compact returns JSON without spaces, and with <, > and & as they were written before a node stored them.
func compact(value []byte) string {
	var b bytes.Buffer
	if json.Compact(&b, value) != nil {
		return quote(string(value))
	}
	return plainjson.Unescape(b.String())
}
