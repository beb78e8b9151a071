package tool

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/errcode"
)

// Past is a call that an earlier attempt at the same work made, or may have made. Agents read it.
type Past struct {
	Tool string          `json:"tool"`
	Args json.RawMessage `json:"args,omitempty"`
	At   time.Time       `json:"at"`
	// Outcome is events.CallMade, CallFailed or CallUnknown.
	Outcome events.CallOutcome `json:"outcome"`
	Value   json.RawMessage    `json:"value,omitempty"` // what it returned, unless that was too long
	Why     string             `json:"why,omitempty"`   // it failed
	Same    string             `json:"-"`               // see SameCall
	Scope   string             `json:"-"`               // of the run that made it, see Run.Scope
	// Leads: the run that reads this has the first message of the run that made the call. If the messages of a run are
	// later worked on one by one, its calls count for the first message alone.
	Leads bool `json:"-"`

	// Work and Nth are what the call derived its ids from: a work key, and its place among that run's calls with the
	// same arguments, from 1. Nth is 0 if that is not known.
	Work string `json:"-"`
	Nth  int    `json:"-"`
	// Mail is what that run was about.
	Mail []string `json:"-"`
	// Approved: the node made the call for a person, not the agent.
	Approved bool `json:"-"`
	// Resembles is set if only the archive knows of the call, after a restore. The record then lacks Args, Value and Same, and
	// this reports whether the call may have had these arguments. See Earlier.Recognize.
	Resembles func(args json.RawMessage) bool `json:"-"`
}

// SameCall returns a text that is the same for calls of one tool with the same arguments.
func SameCall(name string, args json.RawMessage) string {
	return events.DigestAll(name, canonical(args))
}

// Earlier answers calls of a re-run from the record of earlier attempts, each record once. Its methods may be
// called from several goroutines.
type Earlier struct {
	scope string // of the run that calls now

	mu   sync.Mutex // guards what follows
	left []Past
	told []string // tools whose earlier calls the agent has been told of
	// recognized has the calls, by SameCall, for which Recognize has copied records.
	recognized []string
	// rewords: the agent words things differently each time, as language models do. So it is told of an
	// earlier call of the same tool even if that had other arguments.
	rewords   bool
	strict    bool // see RequireConfirmation
	confirmed bool // see Confirmed
}

// NewEarlier returns what answers the calls of run from these records.
func NewEarlier(run Run, before []Past, rewords bool) *Earlier {
	left := slices.Clone(before)
	for i, p := range left {
		if p.Same == events.DigestAll(p.Tool, rounded(p.Args)) { // an earlier build may have recorded it
			left[i].Same = SameCall(p.Tool, p.Args)
		}
	}
	return &Earlier{scope: run.Scope(), rewords: rewords, left: left}
}

// Answer returns what a call is to be answered with, instead of being made; answered is false if it is to be
// made. The agent can call again to go ahead, but see RequireConfirmation.
func (e *Earlier) Answer(t Tool, same string) (value json.RawMessage, err error, answered bool) { //nolint:revive // err is the answer
	e.mu.Lock()
	defer e.mu.Unlock()
	i := slices.IndexFunc(e.left, func(p Past) bool {
		return p.Same == same && (p.Outcome != events.CallFailed || t.Once && p.Nth > 0) && e.answers(t, p)
	})

	sameIDs := i >= 0 && t.Once && e.left[i].Scope == e.scope
	switch {
	case sameIDs: // so it has no second effect
		e.take(t, i)
		return nil, nil, false
	case e.confirmed, e.strict && (e.rewords || !t.Once):
		value, err = e.answerStrictly(t, same)
		return value, err, value != nil || err != nil
	case i < 0 && e.rewords && e.tell(t):
		return nil, errcode.New(errcode.OnRecord, "%s, call again", e.reworded(t)), true
	case i < 0:
		return nil, nil, false
	}

	p := e.take(t, i)
	if p.hasResult() {
		return noted(t, p), nil, true
	}

	return nil, withoutResult(p, "call again"), true
}

func (p Past) hasResult() bool { return p.Outcome == events.CallMade && len(p.Value) > 0 }

// withoutResult refuses the repeat of a call whose result is not known. proceed says how the agent can make it anyway.
func withoutResult(p Past, proceed string) error {
	if p.Outcome == events.CallMade { // an agent that wants the result must not read this as advice to call again
		return errcode.New(errcode.OnRecord, "an earlier attempt at this work made this call at %s, and its result was erased, or too long to be kept; "+
			"treat it as done, and do not repeat a call that changes anything, because that would happen twice", when(p))
	}

	return errcode.New(errcode.OnRecord, "an earlier attempt at this work may have made this call at %s; look whether it did, and %s if it did not", when(p), proceed)
}

// Repeats returns the call of another batch that a call of a Once tool repeats. Made under that call's ids, it has no
// second effect, whatever became of the first.
func (e *Earlier) Repeats(t Tool, same string) (p Past, ok bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	i := slices.IndexFunc(e.left, func(p Past) bool { return p.Same == same })
	if !t.Once || i < 0 || e.left[i].Nth == 0 || e.left[i].Scope == e.scope {
		return p, false
	}
	return e.take(t, i), true
}

// Again reports whether a call of a Once tool is going to be made under the ids of one on record.
func (e *Earlier) Again(t Tool, same string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	i := slices.IndexFunc(e.left, func(p Past) bool { return p.Same == same })
	return t.Once && i >= 0 && (e.left[i].Nth > 0 || e.left[i].Scope == e.scope)
}

// Made answers a call that now needs approval, if the agent made it before it did. Otherwise it would be made twice.
func (e *Earlier) Made(t Tool, same string) (value json.RawMessage, ok bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	i := slices.IndexFunc(e.left, func(p Past) bool {
		return p.Same == same && !p.Approved && p.hasResult()
	})
	if i < 0 {
		return nil, false
	}
	return noted(t, e.take(t, i)), true
}

// take uses up a record. Several attempts may have made the call of a Once tool under the same ids, with one effect,
// so their records go with it. The caller holds mu.
func (e *Earlier) take(t Tool, i int) Past {
	p := e.left[i]
	e.left = slices.Delete(e.left, i, i+1)
	if t.Once {
		e.left = slices.DeleteFunc(e.left, func(q Past) bool {
			return q.Same == p.Same && q.Scope == p.Scope && q.Nth == p.Nth && (p.Nth > 0 || bytes.Equal(q.Value, p.Value))
		})
	}
	return p
}

// answers reports whether a record can answer a call of the tool. If the tool is Once and the record is of a run with
// other ids, the call must have been made, and count for this run. In doubt it is made again: mail that comes twice does
// less harm than mail that never comes.
func (e *Earlier) answers(t Tool, p Past) bool {
	return !t.Once || p.Scope == e.scope || p.Leads && p.Outcome == events.CallMade
}

func when(p Past) string { return p.At.UTC().Format(time.RFC3339) }

// tell reports whether the agent is to hear of earlier calls of the tool now. The caller holds mu.
func (e *Earlier) tell(t Tool) bool {
	// Recognize tells it of the calls that a restore has lost.
	listed := func(p Past) bool { return p.Tool == t.Name && p.Outcome != events.CallFailed && p.Resembles == nil }
	if slices.Contains(e.told, t.Name) || !slices.ContainsFunc(e.left, listed) {
		return false
	}

	e.told = append(e.told, t.Name)

	return true
}

// unanswered reports whether a call of the tool is left that may have been made. The caller holds mu.
func (e *Earlier) unanswered(t Tool) bool {
	return slices.ContainsFunc(e.left, func(p Past) bool { return p.Tool == t.Name && p.Outcome != events.CallFailed })
}

// reworded says which calls of the tool are on record. The caller holds mu.
func (e *Earlier) reworded(t Tool) string {
	var calls []Past
	for _, p := range e.left {
		if p.Tool == t.Name {
			calls = append(calls, p)
		}
	}
	said, _ := json.Marshal(Shown(calls)) // they were decoded from JSON

	return fmt.Sprintf("an earlier attempt at this work has called %s: %s. If your call is for something else", t.Name, said)
}

// noted is the recorded result. That of a server's tool says when it is from; our own have no place for it.
// Lists of calls recognize the note by its first words.
func noted(t Tool, p Past) json.RawMessage {
	var result map[string]json.RawMessage
	var content []json.RawMessage
	if t.Hints == nil || json.Unmarshal(p.Value, &result) != nil || json.Unmarshal(result["content"], &content) != nil {
		return p.Value
	}
	note, _ := json.Marshal(map[string]string{"type": "text", "text": "An earlier attempt at this work made this call at " + when(p) + ". This is what it returned; call again to make it anew."})
	result["content"], _ = json.Marshal(append([]json.RawMessage{note}, content...))
	value, _ := json.Marshal(result)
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
