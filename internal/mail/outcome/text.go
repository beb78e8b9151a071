package outcome

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/mail/steps"
)

// Text returns what is posted of a reply: the reply if it is a string, else its key text. No reply, null and blank text
// say nothing on purpose, and give "". readable is false for a reply of any other form.
//
// If the changes of a run were discarded, the text begins by saying so, because excerpts and subjects show only its beginning.
func Text(reply json.RawMessage) (text string, readable bool) {
	text, readable = textAt(reply, "text")
	if text != "" && bytes.Contains(reply, []byte(`"discarded"`)) && Discarded(reply) { // most replies are spared a second parse
		text = ChangesDiscarded + "\n\n" + text
	}

	return text, readable
}

func textAt(data json.RawMessage, key string) (text string, readable bool) {
	var fields map[string]json.RawMessage // a struct would also match keys in another case
	_ = json.Unmarshal(data, &fields)     // data may have any form
	// Beside other keys, null is not silence.
	if value := fields[key]; value != nil && (value[0] == '"' || len(fields) == 1) {
		data = value
	}
	readable = len(data) == 0 || json.Unmarshal(data, &text) == nil
	if strings.TrimSpace(text) == "" {
		return "", readable
	}
	return text, true
}

// Words returns what a reader is shown of a reply or of a mail's data: its Text, or else the first of the other keys that
// has text. Data that is not readable stays JSON.
func Words(data json.RawMessage, otherKeys ...string) string {
	text, readable := Text(data)
	for _, key := range otherKeys {
		if text == "" {
			text, _ = textAt(data, key)
		}
	}
	if text == "" && !readable {
		return string(data)
	}
	return text
}

// MailOf returns the mail that an attempt read, as its steps have it. whole is false if a step was too long to be kept.
func MailOf(a steps.Attempt) (mail []events.Mail, whole bool) {
	whole = true
	for _, s := range a.Steps {
		if s.Kind != events.StepMail {
			continue
		}
		var m struct {
			events.Mail
			SenderName string `json:"sender_name"`
		}
		if json.Unmarshal(s.Input, &m) != nil {
			whole = false
			continue
		}
		m.Handle, m.Mail.SenderName = a.Handle, m.SenderName
		mail = append(mail, m.Mail)
	}
	return mail, whole
}
