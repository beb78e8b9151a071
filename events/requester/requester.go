// Package requester says who asked for the work on a mail. Whoever reaches the broker chooses a mail's headers, so a user
// counts only with a proof that a node has made with the fleet's key. See docs/design/agents.md.
package requester

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// The channels. The list of conversations has the same names.
const (
	Web        = "web"
	Email      = "email"
	Slack      = "slack"
	Repository = "repository"
	Webhook    = "webhook"
	Schedule   = "schedule"
	API        = "api"
)

// Channels lists them.
var Channels = []string{Web, Email, Slack, Repository, Webhook, Schedule, API}

// Headers of mail. Package events neither writes nor reads them, so decoding mail never yields a user who is not proved.
const (
	Header      = "requester"
	HeaderProof = "requester-proof"
)

// maxHeader bounds Header, in bytes. JSON may take six for each byte of a sender, a user and an issuer.
const maxHeader = 8 << 10

// Claimed returns the requester that a mail's header names. Anybody may have written it.
func Claimed(h events.Header) (r events.Requester, found bool) {
	text := h.Get(Header)
	if text == "" || len(text) > maxHeader || json.Unmarshal([]byte(text), &r) != nil || len(r.Sender) > events.MaxMailText {
		return events.Requester{}, false
	}
	return r, true
}

// Unverified returns r without what needs a proof.
func Unverified(r events.Requester) events.Requester {
	return events.Requester{Sender: r.Sender, Channel: r.Channel}
}

// Of returns the requester of mail that names none: its author, unless it continues work that had no requester.
func Of(m events.Mail, h events.Header) events.Requester {
	if ofTurn := h.Get(events.HeaderChain) != "" || m.Questions.Asked > 0; ofTurn && m.Sender == "" {
		return events.Requester{}
	}
	return events.Requester{Sender: m.Author(), Channel: channelOf(m)}
}

// channelOf goes by the names that channels give to mail. A caller of the API and the body of a webhook can choose a
// conversation's name, so that is looked at last.
func channelOf(m events.Mail) string {
	scheme, _, found := strings.Cut(m.Conversation, ":")
	switch {
	case m.Actor != "":
		return API
	case strings.HasPrefix(m.ID, events.HookMailPrefix):
		return Webhook
	case events.ScheduleOf(m.ID) != "":
		return Schedule
	case strings.HasPrefix(m.ID, Repository+":"):
		return Repository
	case found && slices.Contains([]string{Web, Email, Slack}, scheme):
		return scheme
	case m.Sender == "" && events.Incarnation(m.Source).Valid() == nil: // a node's own, such as a task's
		return ""
	}
	return API
}

// Write puts r into the header of encoded mail.
func Write(h events.Header, r events.Requester) {
	text, _ := json.Marshal(r) // strings always encode
	h.Set(Header, string(text))
}

// Proof returns the value of HeaderProof for a mail, as it is stored under subject. It covers the seat and all that a turn
// reads of the mail, so it holds for no other. It leaves out the position, the chain and the party, which a restore or the
// replay of parked mail changes.
func Proof(key []byte, subject string, h events.Header, data []byte) string {
	_, mailbox, _ := strings.Cut(subject, ".") // without the fleet's prefix
	parts := []string{mailbox, string(data)}
	for _, name := range covered {
		parts = append(parts, h.Get(name))
	}
	mac := hmac.New(sha256.New, key)
	mac.Write([]byte(events.DigestAll(parts...)))
	return hex.EncodeToString(mac.Sum(nil))
}

// covered must not change: mail that waits or is parked would lose its user.
var covered = []string{
	Header, events.HeaderID, events.HeaderType, events.HeaderTime, events.HeaderSource, "ce-subject", events.HeaderActor,
	events.HeaderConversation, events.HeaderSender, events.HeaderSenderName, events.HeaderQuestions, events.HeaderAttachments,
	events.HeaderScope, events.HeaderReplyTo, events.HeaderReplyFor,
}

// Proved reports whether a stored mail has the proof that belongs to it.
func Proved(key []byte, msg events.Message) bool {
	msg = events.NormalizeMail(msg) // a header in another spelling reaches the turn too
	return hmac.Equal([]byte(msg.Header.Get(HeaderProof)), []byte(Proof(key, msg.Subject, msg.Header, msg.Data)))
}
