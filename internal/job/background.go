package job

import "encoding/json"

// Background is what led to a job, for whoever decides it. Its texts are as strangers, agents and tools wrote them.
type Background struct {
	Sender     string
	SenderName string // the sender's own choice
	Message    string // the text of the mail that began the work
	Reason     string // what the agent said as it suspended
	// Lookups are the agent's newest calls since that mail, oldest first. It is nil if they are not recorded.
	Lookups        []Lookup
	EarlierLookups int // how many calls were left out
}

// A Lookup is a call that an agent made before it suspended.
type Lookup struct {
	Tool      string
	Arguments string // JSON text, unless Cut
	Result    string // or the error, if Failed
	Failed    bool
	Cut       bool // Arguments or Result were shortened
	Withheld  bool // the reader may not see Arguments and Result, which are empty
}

// Words returns a string, or an object's text or reason. Other values stay JSON, but an empty object says nothing.
func Words(value json.RawMessage) (text string) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(value, &fields) == nil && len(fields) == 0 {
		return ""
	}
	for _, candidate := range []json.RawMessage{value, fields["text"], fields["reason"]} {
		if json.Unmarshal(candidate, &text) == nil {
			return text
		}
	}
	return string(value)
}
