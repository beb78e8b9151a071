package events

import (
	"errors"
	"fmt"
)

const atErasure = "fleet.erasure.{ID}"

// Erasure is the subject of one erasure's events. id may be "*".
func (s Subjects) Erasure(id string) string { return s.at(atErasure, id) }

// ErasureKind says what an erasure selects by.
type ErasureKind string

// What an erasure can select by.
const (
	EraseSender       ErasureKind = "sender"
	EraseConversation ErasureKind = "conversation"
)

// ErasureRequested begins the erasure of a customer. The source of an erasure's newest event is the process that
// drives it.
type ErasureRequested struct {
	ID      string      `json:"-"`
	Kind    ErasureKind `json:"kind"`
	Subject string      `json:"subject"` // a keyed digest of the sender or conversation
	By      string      `json:"by"`
	Reason  string      `json:"reason"`
	Kept
}

// ErasureFound names work of the customer before any of it is removed. From here on that work does not run, and what
// cannot be removed of it is masked. The lists add to those of earlier events.
//
// From feature level 5 it can also follow ErasureCompleted. It then names writes that arrived late or, without Seats, says
// that a search for those has ended.
type ErasureFound struct {
	ID     string   `json:"-"`
	Chains []string `json:"chains,omitempty"` // see ChainToken
	Mail   []string `json:"mail,omitempty"`   // see MailToken
	Work   []string `json:"work,omitempty"`   // keyed digests of rows, jobs and turns
	// WorkUpTo is the position in WORK up to which records of Mail are the customer's. Senders may reuse an id later.
	WorkUpTo uint64   `json:"work_up_to"`
	Waiting  []uint64 `json:"waiting,omitempty"` // positions in MAIL
	Parked   []uint64 `json:"parked,omitempty"`  // positions in DEAD
	Seats    []string `json:"seats,omitempty"`
	// Counts has how much the erasure has found so far, by the names of package streams. It replaces earlier counts.
	Counts map[string]int `json:"counts,omitempty"`
	Kept
}

// ErasureCompleted ends an erasure: a search found nothing more.
type ErasureCompleted struct {
	ID string `json:"-"`
	// Shared lists rows of memory, as SEAT/ROW, that the customer's turns went into and that others need.
	Shared []string `json:"shared"`
	Kept
}

// ChainToken returns how an erasure names a chain.
func ChainToken(chain string) string { return RowKey(chain) }

// MailToken returns how an erasure names a seat's mail with that id.
func MailToken(handle, id string) string { return handle + "/" + RowKey(id) }

func (e ErasureRequested) validate() error {
	err := errors.Join(present("subject", e.Subject), present("by", e.By), present("reason", e.Reason))
	if e.Kind != EraseSender && e.Kind != EraseConversation {
		err = errors.Join(err, fmt.Errorf("kind cannot be %q", e.Kind))
	}
	return err
}

func (e ErasureFound) validate() error { return nil }

func (e ErasureCompleted) validate() error { return nil }
