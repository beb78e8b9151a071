package events

import (
	"encoding/json"
	"errors"
)

// TurnOutcome says how a turn ended, for its completion.
type TurnOutcome string

// Outcomes of a recorded turn.
const (
	OutcomeDone    TurnOutcome = "done"
	OutcomeStopped TurnOutcome = "stopped" // a person stopped it (F4)
	OutcomeFailed  TurnOutcome = "failed"  // it broke after acting, or panicked: it will not run again (B1)
)

// TurnOutcomes lists every outcome.
var TurnOutcomes = [...]TurnOutcome{OutcomeDone, OutcomeStopped, OutcomeFailed}

// TurnCompleted is the ledger's record that the work behind one event is done:
// one record per constituent id, write-once (K1, K2).
type TurnCompleted struct {
	Handle   string          `json:"-"`
	EventID  string          `json:"event_id"`
	EventIDs []string        `json:"event_ids"` // all constituents of the turn
	WorkKey  string          `json:"work_key"`
	Epoch    uint64          `json:"epoch"`
	Owner    Incarnation     `json:"owner"`
	Outcome  TurnOutcome     `json:"outcome"`
	Attempts int             `json:"attempts"` // turns started, this one included
	Reply    json.RawMessage `json:"reply,omitempty"`
	Why      string          `json:"why,omitempty"` // of a failed turn
	// AlsoAnswered are the second keys of chat messages that the reply answers too (K2). Each gets a record of its own.
	AlsoAnswered []string `json:"-"`
	// Unanswered: the node let go of the seat before MAIL took the answers to the questions behind the turn. The
	// successor sends them from this record.
	Unanswered bool `json:"unanswered,omitempty"`
	// Next is the id of the mail that continues the work, if the turn asked a seat or suspended on a job.
	Next string `json:"next,omitempty"`
	// Origins says where the turn's mail came from, by event id, as far as that is known.
	Origins map[string]MailOrigin `json:"origins,omitempty"`
	Detail  *TurnDetail           `json:"detail,omitempty"` // nil in records of older builds
	// Digests are those of the mail EventID. They are zero in records of 0.6.0, and where the fleet's key could not be read.
	Digests MailDigests `json:"digests,omitzero"`
	// DigestsByID has them for all the turn's mail. Each record gets only its own.
	DigestsByID map[string]MailDigests `json:"-"`
	// Erased: its customer was erased, and this is the masked record. Only exports and backups have it, and what was
	// restored from those.
	Erased bool `json:"erased,omitempty"`
	Kept
}

// MailDigests tell a repeat of a mail from other mail with its id. Package mailid makes them, with the fleet's key.
type MailDigests struct {
	Owner string `json:"owner"`          // of the sender and the conversation; it outlasts an erasure
	Data  string `json:"data,omitempty"` // of the data and the files; an erasure hides it
}

func (e TurnCompleted) digest() string { return Digest(e.EventID) }

func (e TurnCompleted) validate() error {
	return errors.Join(tenure(e.Epoch, e.Owner), present("event_id", e.EventID), present("outcome", string(e.Outcome)))
}
