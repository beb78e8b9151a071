package events

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"
)

// Neither subject is among FleetEdges: views ignore these events, and they are purged once the archive has them.
const (
	atAttestation = "fleet.call.{Handle}"
	atArchive     = "fleet.archive"
)

// Call is the subject of a seat's CallAttested and CallConcluded.
func (s Subjects) Call(handle string) string { return s.at(atAttestation, handle) }

// Calls covers the attested calls of every seat.
func (s Subjects) Calls() string { return s.Call("*") }

// Archive is the subject of ArchiveSealed.
func (s Subjects) Archive() string { return s.at(atArchive) }

// CallRef names an attested call, and the tenure that made it. Run and Number identify the call.
type CallRef struct {
	Handle string      `json:"-"`
	Epoch  uint64      `json:"epoch"`
	Owner  Incarnation `json:"owner"`
	Run    string      `json:"run"`
	Number int         `json:"number"` // of the call in the run, from 1
}

func (c CallRef) whole() error {
	return errors.Join(tenure(c.Epoch, c.Owner), present("run", c.Run), positive("number", uint64(max(0, c.Number))))
}

// CallAttested says that a holder is about to make a call. While the company has an archive, the call is made only after
// this event is stored. The event is not fenced, and may be stored twice.
//
// The archive keeps it for ever, so it must not get a field with a customer's words, or with a digest of them.
type CallAttested struct {
	CallRef
	WorkKey   string          `json:"work_key,omitempty"`
	Tool      string          `json:"tool"`
	Revision  uint64          `json:"revision"` // of the company, whose rules let the call pass
	Approval  Approval        `json:"approval,omitzero"`
	Arguments json.RawMessage `json:"arguments,omitempty"` // an object with those that archive.keep names
	Version   string          `json:"version,omitempty"`   // of the program or service that asked for the call, if it had reported one
	// Origins are keyed digests that name the mail which caused the call, also across jobs and seats. Release 0.5.0 wrote none.
	Origins []string `json:"origins,omitempty"`
	Kept
}

func (e CallAttested) validate() error {
	err := errors.Join(e.whole(), present("tool", e.Tool), positive("revision", e.Revision))
	if len(e.Arguments) > 0 && !isObject(e.Arguments) {
		err = errors.Join(err, errors.New("arguments must be an object"))
	}
	return err
}

// CallConcluded has the outcome of an attested call, which is unknown without this event. It may be stored twice.
//
// A holder that got no answer to its attestation concludes the call as refused. The attestation may then be missing, or
// be stored later.
type CallConcluded struct {
	CallRef
	Outcome CallOutcome `json:"outcome"`
	Kept
}

func (e CallConcluded) validate() error {
	err := e.whole()
	if !slices.Contains([]CallOutcome{CallMade, CallFailed, CallRefused}, e.Outcome) {
		err = errors.Join(err, fmt.Errorf("outcome cannot be %q", e.Outcome))
	}
	return err
}

// ArchiveSealed says that the archive's store has a segment. Number 0 opens a chapter instead, and repeats the Head and
// Time of the seal before it, if there is one.
type ArchiveSealed struct {
	Chapter string    `json:"chapter"`
	Number  uint64    `json:"number"`
	Head    string    `json:"head,omitempty"`    // the SHA-256 of the segment's note, in hexadecimal
	Through uint64    `json:"through,omitempty"` // the last position of FLEET that the segment covers
	Time    time.Time `json:"time,omitzero"`     // of the note
	Kept
}

func (e ArchiveSealed) validate() error {
	err := present("chapter", e.Chapter)
	if e.Number > 0 {
		err = errors.Join(err, present("head", e.Head))
	}
	return err
}
