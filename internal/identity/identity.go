// Package identity says who asks for something, and what they may do. It is pure: whoever admits a caller makes
// the Principal.
package identity

import "strings"

// Kind says how a principal is known.
type Kind string

// The kinds of principals.
const (
	Token   Kind = "token"   // shows a token of the API; its id is the token's name
	Human   Kind = "human"   // a mail's sender that stands for a human role; its id is the role's handle
	Visitor Kind = "visitor" // somebody from outside whom a channel recognizes; its id is a sender, such as web:ID
)

// Access is a principal's role on the API. Each allows what those before it do.
type Access int

// The roles.
const (
	None Access = iota
	Read
	Operate
	Admin
)

// Principal is who asks. The zero value may do nothing.
type Principal struct {
	Kind          Kind
	ID            string
	Role          Access
	Authenticated bool // it has proved its id, and not only claimed it
}

// OfToken returns the holder of a valid token.
func OfToken(name string, role Access) Principal {
	return Principal{Kind: Token, ID: name, Role: role, Authenticated: true}
}

// OfHuman returns the human role that a mail names as its sender. Anybody who can send mail can claim that.
func OfHuman(handle string) Principal { return Principal{Kind: Human, ID: handle} }

// OfVisitor returns a visitor whose id the channel has verified. An id with a slash owns no mail.
func OfVisitor(sender string) Principal {
	return Principal{Kind: Visitor, ID: sender, Authenticated: true}
}

// MailID returns the id under which p sends the mail that it calls name. A visitor's ids lie in a namespace of its own,
// so that it can neither read nor suppress another's mail.
func (p Principal) MailID(name string) string {
	if p.Kind == Visitor {
		return p.ID + "/" + name
	}
	return name
}

// MaySend reports whether p may send mail with that id.
func (p Principal) MaySend(mailID string) bool { return p.has(Operate) || p.owns(mailID) }

// MayRead reports whether p may see what becomes of the mail with that id.
func (p Principal) MayRead(mailID string) bool { return p.has(Read) || p.owns(mailID) }

func (p Principal) has(role Access) bool { return p.Authenticated && p.Role >= role }

func (p Principal) owns(mailID string) bool {
	namespace, _, found := strings.Cut(mailID, "/")
	return p.Kind == Visitor && p.Authenticated && found && p.ID != "" && namespace == p.ID
}

// Act is a class of decisions about a job.
type Act int

// The acts.
const (
	Answer Act = iota + 1 // answer its question
	Judge                 // approve or deny its call
	Manage                // cancel or retry it
)

// MayDecide reports whether p may decide a job. decider is the human role that the job is for, or "" for any operator.
func (p Principal) MayDecide(act Act, decider string) bool {
	theirs := decider == "" || decider == p.ID
	switch {
	case p.has(Admin):
		return true
	case p.has(Operate):
		return theirs || act == Manage
	}
	return p.Kind == Human && theirs && act == Answer // mail never approves, because its sender is only claimed
}
