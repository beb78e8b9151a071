// Package flags keeps what visitors and operators think of an agent's replies.
//
// Flags are messages of the stream CHATS, which drops each 30 days after it was set:
//
//	SEAT.flag.CONVERSATION.MAIL.mark   the visitor's mark
//	SEAT.flag.CONVERSATION.MAIL.note   an operator's note
//
// CONVERSATION and MAIL are digests. The newest message of a subject counts, and its writer erases the older ones.
// Package erasure reads these messages too, to find those of a customer.
//
// A note may name a customer, so it cannot be in FLEET or WORK, which allow no deletion. CHATS already expires,
// erases single messages and is backed up, so a stream of its own would gain nothing. The turn's record would not
// do, since only the holder writes it, and a seat may keep none. Marks and notes have separate subjects, so that a
// visitor cannot push out a note. A flag names its senders, so that an erasure finds it after the record has
// expired. After each write, the writer checks that the reply still exists, in case an erasure has ended
// meanwhile.
package flags

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"github.com/seat-tenure/tenure/events"
)

// Kind is what a flag says.
type Kind string

// The kinds. Good and Bad are a visitor's marks, of which a reply has at most one.
const (
	Good  Kind = "good"
	Bad   Kind = "bad"
	Noted Kind = "noted"
)

// A Reply names what an agent answered in one turn.
type Reply struct {
	Seat         string `json:"seat"`
	Conversation string `json:"conversation,omitempty"`
	Mail         string `json:"mail"` // the greatest of the ids of the turn's mail, as the lists of turns have it
}

// A Flag is a mark or a note on a reply.
type Flag struct {
	Reply
	Kind Kind      `json:"kind"`
	Note string    `json:"note,omitempty"`
	By   string    `json:"by,omitempty"` // the operator
	At   time.Time `json:"at"`
	// Senders says whose conversation it is, so that an erasure finds the flag after the turn's record has expired.
	Senders []string `json:"senders,omitempty"`
}

// ByPriority orders flags, which are given oldest first, for a reader who takes only the first few. Notes come first.
// Then the conversations take turns with their marks, so that one visitor does not push out the others. Newer flags
// come before older ones of the same rank.
func ByPriority(all []Flag) []Flag {
	ranks := [][]Flag{nil} // the notes, each conversation's newest mark, its second newest, and so on
	marks := map[string]int{}
	for _, f := range slices.Backward(all) {
		rank := 0
		if f.Kind != Noted {
			marks[f.Conversation]++
			rank = marks[f.Conversation]
		}
		if rank == len(ranks) {
			ranks = append(ranks, nil)
		}
		ranks[rank] = append(ranks[rank], f)
	}
	return slices.Concat(ranks...)
}

// The last token of a subject.
const (
	markSlot = "mark"
	noteSlot = "note"
)

func (k Kind) slot() string {
	if k == Noted {
		return noteSlot
	}
	return markSlot
}

// subjects makes the subjects and filters of one fleet's flags.
type subjects string

func (prefix subjects) of(seat string, rest ...string) string {
	return string(prefix) + ".chats." + seat + ".flag." + strings.Join(rest, ".")
}

func (prefix subjects) slot(r Reply, slot string) string {
	return prefix.of(r.Seat, r.conversationToken(), token(r.Mail), slot)
}

func token(name string) string { return events.Digest(name)[:32] }

// conversationToken counts mail that has no conversation as one of its own.
func (r Reply) conversationToken() string {
	if r.Conversation == "" {
		return token("mail:" + r.Mail)
	}
	return token("conversation:" + r.Conversation)
}

// decode reads a stored flag. It reports false for somebody else's message, and for a kind of a later release.
func (prefix subjects) decode(m events.Message) (Flag, bool) {
	var f Flag
	if json.Unmarshal(m.Data, &f) != nil || !slices.Contains([]Kind{Good, Bad, Noted}, f.Kind) {
		return Flag{}, false
	}
	return f, m.Subject == prefix.slot(f.Reply, f.Kind.slot())
}
