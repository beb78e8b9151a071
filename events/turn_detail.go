package events

import (
	"cmp"
	"encoding/json"
	"strconv"
	"time"
)

// TurnDetail places a completed turn in its chains and its conversation. It holds neither mail nor the arguments of
// calls, because a completion cannot be erased and is part of every export.
type TurnDetail struct {
	Chains       []string  `json:"chains,omitempty"` // of its mail; what the turn causes continues the first
	Root         bool      `json:"root,omitempty"`   // one of its messages began a chain
	Conversation string    `json:"conversation,omitempty"`
	Type         string    `json:"type,omitempty"` // of its first message
	From         []string  `json:"from,omitempty"` // see Mail.Author
	Name         string    `json:"name,omitempty"` // that the first of From gave; only while turns are recorded
	Began        time.Time `json:"began,omitzero"`
	Usage        Usage     `json:"usage,omitzero"` // of the last attempt
	Retries      []Tried   `json:"retries,omitempty"`
	// Person had the conversation, and no agent ran. The turn is her reply, or mail that came while she had it.
	Person string `json:"person,omitempty"`
	// Run is set by the turn that replies for a role with runner.sandbox, from feature level 6.
	Run TurnRun `json:"run,omitzero"`
}

// TurnRun says what came of a run. The turn's own outcome is done even if the run has failed.
type TurnRun struct {
	Failed bool `json:"failed,omitempty"` // also if it timed out, was lost or was refused
	Opened bool `json:"opened,omitempty"` // it began a branch, and opened its pull request
	// Stopped says that it was refused because people on the forge had called it off. It has not failed then.
	Stopped bool `json:"stopped,omitempty"`
}

// ChainAt returns the chain of the mail that is stored at seq: the one that it carries, or else its own.
func (m Mail) ChainAt(seq uint64) string {
	if m.Baggage.Chain != "" {
		return m.Baggage.Chain
	}
	return DigestAll(m.Handle, m.ID, strconv.FormatUint(seq, 10))
}

// Author returns the best name for whoever wrote the mail, for display; "" if there is none.
func (m Mail) Author() string { return cmp.Or(m.From(), m.Origin().Source, m.Actor) }

// Recipient returns the seat that a send or an ask is addressed to; "" for other calls.
func (c OutsideCall) Recipient() string {
	var args struct{ To string }
	if c.Tool != "send" && c.Tool != "ask" || json.Unmarshal(c.Args, &args) != nil || !validToken(args.To) {
		return ""
	}
	return args.To
}
