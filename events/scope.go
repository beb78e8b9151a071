package events

import (
	"strings"
	"unicode/utf8"
)

// ScopeMode says how a seat's memory is divided into scopes. A turn reads only the rows of its own
// scope. A scope is a string such as "sender:chat:ada"; "" is that of the shared memory.
type ScopeMode string

// The ways to divide a memory.
const (
	ScopeDefault      ScopeMode = ""     // like ScopeSender, but the company's own work shares a memory
	ScopeSeat         ScopeMode = "seat" // all turns share one
	ScopeSender       ScopeMode = "sender"
	ScopeConversation ScopeMode = "conversation"
)

// MixedScope is the scope of rows that cannot be attributed to one scope. No turn reads them.
const MixedScope = "mixed"

// HookMailPrefix begins the id of a webhook's delivery.
const HookMailPrefix = "hook:"

// Shares reports whether some turns use the shared memory.
func (m ScopeMode) Shares() bool { return m == ScopeDefault || m == ScopeSeat }

// Of returns the scope of the work on a mail. A scope that the mail carries wins, also under ScopeSeat, which passes it on.
// A seat that forwards mail does not count as its sender: all the customers that it writes about would share one scope.
func (m ScopeMode) Of(mail Mail, isRole func(handle string) bool) string {
	switch {
	case mail.Baggage.Scope != "":
		return mail.Baggage.Scope
	case m == ScopeSeat, m == ScopeDefault && mail.ofCompany(isRole):
		return ""
	case m == ScopeDefault && mail.Sender == "" && mail.Baggage.Hops > 0: // it may be any customer's, whatever its conversation
		mail.Conversation = ""
	}

	if !DistinctSender(mail.Sender) {
		mail.Sender = ""
	}
	if !Distinct(mail.Conversation) {
		mail.Conversation = ""
	}

	return m.Scope(mail.Sender, mail.Conversation, mail.ID)
}

// ofCompany reports whether mail that carries no scope is the company's own. Its source does not tell: a program that
// writes for customers may be named like a role.
func (m Mail) ofCompany(isRole func(handle string) bool) bool {
	switch {
	case m.Sender != "":
		return isRole(m.Sender)
	case m.Baggage.Hops > 0:
		return m.Baggage.Shared
	case m.Type == PersonReplied: // a customer's work would have passed her scope on
		return true
	case strings.HasPrefix(m.ID, HookMailPrefix): // each delivery may be about another customer
		return false
	}
	return m.Conversation == "" || ScheduleOf(m.ID) != ""
}

// Scope returns the scope of a customer's mail with the given sender, conversation and id.
func (m ScopeMode) Scope(sender, conversation, id string) string {
	switch {
	case m != ScopeConversation && sender != "":
		return "sender:" + sender
	case conversation != "":
		return "conversation:" + conversation
	case id != "":
		return MailScope(id)
	}
	return MixedScope
}

const mailScopePrefix = "mail:"

// MailScope returns a scope for the work on one mail alone.
func MailScope(id string) string { return mailScopePrefix + id }

// Lasting reports whether the turns on other mail can have the scope too.
func Lasting(scope string) bool {
	return scope != MixedScope && !strings.HasPrefix(scope, mailScopePrefix)
}

// Distinct reports whether a key can tell one customer from another. A blank one cannot. Nor can one with U+FFFD, which
// decoders put in place of any bytes that they cannot read.
func Distinct(key string) bool {
	return strings.TrimSpace(key) != "" && !strings.ContainsRune(key, utf8.RuneError)
}

// DistinctSender is Distinct for a handle, or for both parts of platform:id.
func DistinctSender(sender string) bool {
	platform, id, outside := strings.Cut(sender, ":")
	return Distinct(platform) && (!outside || Distinct(id))
}

// Scoped returns what the key of a note, person or skill is made from within a scope.
// The prefix is not UTF-8, so no unscoped text can produce the key of a scoped row.
func Scoped(scope, of string) string {
	if scope == "" {
		return of
	}
	return "\xff" + scope + "\n" + of
}
