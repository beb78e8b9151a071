package tool

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Past is a call that an earlier attempt at the same work made, or may have made. Agents read it.
type Past struct {
	Tool string          `json:"tool"`
	Args json.RawMessage `json:"args,omitempty"`
	At   time.Time       `json:"at"`
	// Outcome is events.CallMade, CallFailed or CallUnknown. It is CallRefused for a call that a person has denied as a repeat.
	Outcome events.CallOutcome `json:"outcome"`
	Value   json.RawMessage    `json:"value,omitempty"` // what it returned, unless that was too long
	Why     string             `json:"why,omitempty"`   // it failed
	Same    string             `json:"-"`               // see SameCall
	Scope   string             `json:"-"`               // of the run that made it, see Run.Scope

	// Work and Nth are what the call derived its ids from: a work key, and its place among that run's calls with the
	// same arguments, from 1. Nth is 0 if that is not known.
	Work string `json:"-"`
	Nth  int    `json:"-"`
	// Mail is what that run was about.
	Mail []string `json:"-"`
	// Approved: the node made the call for a person, not the agent.
	Approved bool `json:"-"`
	// Unlisted: a person has confirmed the call, and no step of a turn shows it as made yet. Its first repeat stands for it.
	Unlisted bool `json:"-"`
	// Resembles is set if only the archive knows of the call, after a restore. The record then lacks Args, Value and Same, and
	// this reports whether the call may have had these arguments.
	Resembles func(args json.RawMessage) bool `json:"-"`

	lent bool // in this run, its result has answered a call in other words
}

// SameCall returns a text that is the same for calls of one tool with the same arguments.
func SameCall(name string, args json.RawMessage) string {
	return events.DigestAll(name, canonical(args))
}

func (p Past) hasResult() bool {
	return p.Outcome == events.CallMade && (len(p.Value) > 0 || p.Why == whyConfirmed)
}

// open reports whether a call that was not repeated may have acted without the agent's knowledge. The result of an approved
// call comes with the event that resumes the agent.
func (p Past) open() bool {
	return !p.Approved && (p.Outcome == events.CallMade || p.Outcome == events.CallUnknown)
}

// noted is the recorded result. That of a server's tool says when it is from, so that a model which means a second, equal
// call learns that it has not made it. The note comes last, because programs read the first part. Lists of calls recognize
// it by its first words. Our own tools have no place for it.
func noted(t Tool, p Past) json.RawMessage {
	if len(p.Value) == 0 {
		return json.RawMessage(`{"content":[{"type":"text","text":"` + whyConfirmed + ` Its result is not known."}]}`)
	}

	var result map[string]json.RawMessage
	var content []json.RawMessage
	if t.Hints == nil || json.Unmarshal(p.Value, &result) != nil || json.Unmarshal(result["content"], &content) != nil {
		return p.Value
	}
	note, _ := json.Marshal(map[string]string{"type": "text", "text": "An earlier attempt at this work made this call at " + p.At.UTC().Format(time.RFC3339) + ". The above is what it returned, and it was not made a second time."})
	result["content"], _ = json.Marshal(append(content, note))
	value, _ := json.Marshal(result)

	return value
}

// WithNote returns a result that begins with a note: as the first part of a server's content, or else under the key note.
func WithNote(value json.RawMessage, note string) json.RawMessage {
	var result map[string]json.RawMessage
	if json.Unmarshal(value, &result) != nil || result == nil {
		return value
	}

	var content []json.RawMessage
	if json.Unmarshal(result["content"], &content) == nil {
		part, _ := json.Marshal(map[string]string{"type": "text", "text": note}) // all of these always encode
		result["content"], _ = json.Marshal(slices.Insert(content, 0, part))
	} else {
		result["note"], _ = json.Marshal(note)
	}
	value, _ = json.Marshal(result)

	return value
}

// Limits of what agents are shown of earlier calls, texts in bytes.
const (
	maxShown    = 4 << 10  // of one text
	maxShownAll = 64 << 10 // together
	maxPast     = 500      // calls
)

// Shown returns earlier calls as an agent reads them: long texts are left out, and the newest calls have
// theirs first. Of very many calls it returns the newest, because a turn must fit one line.
func Shown(before []Past) []Past {
	shown, room := slices.Clone(before[max(0, len(before)-maxPast):]), maxShownAll
	for i := len(shown) - 1; i >= 0; i-- {
		p := &shown[i]
		if room -= len(p.Why); room < 0 {
			room, p.Why = 0, ""
		}
		for _, text := range []*json.RawMessage{&p.Args, &p.Value} {
			if room -= len(*text); len(*text) > maxShown || room < 0 {
				room += len(*text)
				*text = nil
			}
		}
	}
	return shown
}
