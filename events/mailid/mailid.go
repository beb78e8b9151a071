// Package mailid decides whose the id of a mail is.
//
// The ledger, a waiting caller and a post all find work by its id alone. So an id belongs to the sender and the
// conversation that used it first, and the mail of anybody else must never run or be answered under it
// (docs/design/turns.md).
package mailid

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"github.com/seat-tenure/tenure/events"
)

// InUse is why mail with another's id is refused or parked. It says nothing about the other mail. Stored records are
// recognized by these words, so they must not change.
const InUse = "its id is in use for mail of another sender or conversation; send it again with a new id"

// An Owner is the sender and the conversation of a mail. Either may be empty. The token that sent the mail is not part
// of it, since a caller may repeat a request with another one.
type Owner struct {
	Sender, Conversation string
	// Source is that of a CloudEvent. It stands for the sender where there is none.
	Source string
}

// Of returns the owner of m.
func Of(m events.Mail) Owner {
	return Owner{Sender: m.Sender, Conversation: m.Conversation, Source: m.Origin().Source}
}

// Chosen reports whether somebody may have chosen the id of m. What a turn sends has an id that follows from its work, and
// is a repeat even if a later attempt names another conversation.
func Chosen(m events.Mail) bool { return m.Baggage.Hops == 0 }

// Differs reports whether o and p must not share an id.
func (o Owner) Differs(p Owner) bool {
	otherSource := o.Sender == "" && o.Source != "" && p.Source != "" && o.Source != p.Source
	return o.Sender != p.Sender || o.Conversation != p.Conversation || otherSource
}

// DiffersFrom reports whether c says that its id belongs to another owner than o. What a record does not say counts as
// equal, because it may be that of an earlier release, or erased.
func (o Owner) DiffersFrom(c events.TurnCompleted) bool {
	if c.Erased {
		return false
	}

	first := o
	origin, named := c.Origins[c.EventID]
	if named {
		first.Sender, first.Source = origin.Sender, origin.Source
	}

	if d := c.Detail; d != nil {
		// A job that records a whole batch names only one of its senders.
		authorKnown := len(c.EventIDs) == 1 && len(d.From) > 0
		if !named && authorKnown && o.Sender != "" && !slices.Contains(d.From, o.Sender) {
			return true
		}

		saysWhere := named || authorKnown || d.Conversation != ""
		begunByTurn := o.Conversation == "" && isMadeUp(d.Conversation)
		if saysWhere && !begunByTurn {
			first.Conversation = d.Conversation
		}
	}

	return o.Differs(first)
}

// isMadeUp reports whether a conversation has the name that a turn gives to mail without one: the id of the job that it
// began, or that of its question to another seat.
func isMadeUp(conversation string) bool {
	if _, isJob := events.JobKey(conversation); isJob {
		return true
	}
	digest, err := hex.DecodeString(conversation)

	return err == nil && len(digest) == sha256.Size
}
