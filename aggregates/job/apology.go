package job

import (
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// ApologyDue is the type of mail that asks for an apology at its reply address. It runs no turn, and stays in the inbox until
// that is posted. So the apology outlasts an outage of the channel and a change of holder.
const ApologyDue = "apology_due"

// ApologyPrefix begins the id of that mail, and of its post.
const ApologyPrefix = "apology-"

// OnePart is a length of a reply, in bytes, that no channel splits.
const OnePart = 1000

// Apology returns the mail that apologizes for the erased answer to the mail with that id. It is in no erased chain, and
// all its copies lead to one post.
func Apology(seat, id, conversation, sender string, to events.Baggage) events.Mail {
	return events.Mail{
		Handle: seat, Mailbox: events.Inbox, ID: ApologyPrefix + events.DigestAll(seat, id), Type: ApologyDue, Data: []byte("{}"),
		Conversation: headerValue(conversation), Sender: headerValue(sender), Baggage: events.Baggage{ReplyTo: to.ReplyTo, ReplyFor: to.ReplyFor},
	}
}

// headerValue returns s as events.EncodeMail accepts it. A sender on plain NATS can store white space that it refuses, and an
// erasure waits until its apologies are sent.
func headerValue(s string) string {
	return strings.TrimSpace(strings.NewReplacer("\r", " ", "\n", " ").Replace(s))
}
