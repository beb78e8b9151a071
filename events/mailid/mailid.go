// Package mailid decides whose the id of a mail is.
//
// The ledger, a waiting caller and a post all find work by its id alone. So an id belongs to the sender and the
// conversation that used it first. The mail of anybody else must never run or be answered under it, and neither must
// their own mail with other data (docs/design/turns.md).
package mailid

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// Why mail is refused or parked for its id. They say nothing about the other mail. Stored records are recognized by these
// words, so they must not change.
const (
	InUse     = "its id is in use for mail of another sender or conversation; send it again with a new id"
	OtherData = "its id is in use for mail with other data or files; repeat that mail exactly, or send this one with a new id"
	// NoProof does not say whether the mail is the erased customer's.
	NoProof = "its id is in use for mail that was erased, or whose data is no longer known; " +
		"ask for the completion of that mail, or send new work with a new id"
)

// CameSecond reports whether mail that was parked for that reason has the id of earlier mail.
func CameSecond(reason string) bool {
	return reason == InUse || reason == OtherData || reason == NoProof
}

// An Owner is the sender and the conversation of a mail, and what they have used its id for. Either may be empty. The token
// that sent the mail is not part of it, since a caller may repeat a request with another one.
type Owner struct {
	Sender, Conversation string
	// Source is that of a CloudEvent. It stands for the sender where there is none.
	Source string
	// Content is the ContentOf the mail, or "" if that is not known.
	Content string
	// Exact says that the mail is a repeat only of mail with the same Content.
	Exact bool
	// Restored is that of the mail.
	Restored bool
}

// Of returns the owner of m.
func Of(m events.Mail) Owner {
	return Owner{
		Sender: m.Sender, Conversation: m.Conversation, Source: m.Origin().Source,
		Content: ContentOf(m.Data, m.Attachments), Exact: exact(m), Restored: m.Restored,
	}
}

// exact reports whether m came from the API, a web chat or NATS. All other mail is written by a node, for a webhook, a
// channel or a schedule, and a platform may deliver one event twice in different words.
func exact(m events.Mail) bool {
	byNode := m.Actor == "" && events.Incarnation(m.Source).Valid() == nil
	return Chosen(m) && (!byNode || strings.HasPrefix(m.ID, "web:"))
}

// MayClash reports whether the sender of m has made up its id, so that two senders may well use the same. The other ids
// are a platform's or a node's.
func MayClash(m events.Mail) bool { return exact(m) || strings.HasPrefix(m.ID, events.HookMailPrefix) }

// Chosen reports whether somebody may have chosen the id of m. What a turn sends has an id that follows from its work, and
// is a repeat even if a later attempt names another conversation.
func Chosen(m events.Mail) bool { return m.Baggage.Hops == 0 }

// Differs reports whether o and p are different senders or conversations.
func (o Owner) Differs(p Owner) bool {
	return o.Sender != p.Sender || o.Conversation != p.Conversation || o.otherSource(p.Source)
}

func (o Owner) otherSource(source string) bool {
	return o.Sender == "" && o.Source != "" && source != "" && o.Source != source
}

// DiffersFrom reports whether c names another sender or conversation than o. What a record does not say counts as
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
