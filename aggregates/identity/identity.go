// Package identity says who asks for something, and what they may do. It is pure: whoever admits a caller makes
// the Principal.
package identity

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"
)

// Kind says how a principal is known.
type Kind string

// The kinds of principals.
const (
	Token   Kind = "token"   // shows a token of the API; its id is the token's name
	Person  Kind = "person"  // has proved to be a human role, as by signing in; its id is the role's handle
	Human   Kind = "human"   // a mail's sender that stands for a human role; its id is the role's handle
	Visitor Kind = "visitor" // somebody from outside whom a channel recognizes; its id is a sender, such as web:ID
)

// Access is a principal's role on the API.
type Access int

// The roles. From Read on, each allows what those before it do. Send and Decide include no other.
const (
	None   Access = iota
	Send          // sends mail, and reads the results of its own
	Decide        // sees and decides the jobs that name it
	Read
	Operate
	Admin
)

var accessNames = []string{"none", "send", "decide", "read", "operate", "admin"}

func (a Access) String() string { return accessNames[a] }

// ParseAccess returns the role of that name, or None.
func ParseAccess(name string) Access { return Access(max(0, slices.Index(accessNames, name))) }

// Seats is the set of seats to which a principal is limited. The zero value has all seats.
type Seats struct {
	limited bool
	handles string // sorted and joined by commas, so that principals are comparable
}

// Only returns the set of these seats, which is empty if there are none.
func Only(handles ...string) Seats {
	return Seats{true, strings.Join(slices.Compact(slices.Sorted(slices.Values(handles))), ",")}
}

// Limited reports whether s lacks any seat.
func (s Seats) Limited() bool { return s.limited }

// List returns the handles of a limited set, sorted.
func (s Seats) List() []string {
	return strings.FieldsFunc(s.handles, func(r rune) bool { return r == ',' })
}

// Has reports whether the seat is in s.
func (s Seats) Has(handle string) bool { return !s.limited || slices.Contains(s.List(), handle) }

// Principal is who asks. The zero value may do nothing.
type Principal struct {
	Kind          Kind
	ID            string
	Role          Access
	Seats         Seats
	Authenticated bool // it has proved its id, and not only claimed it
}

// OfToken returns the holder of a valid token.
func OfToken(name string, role Access) Principal {
	return Principal{Kind: Token, ID: name, Role: role, Authenticated: true}
}

// OfPerson returns a person who has proved to be that human role. company.Company.Principal knows her role and seats.
func OfPerson(handle string, role Access) Principal {
	return Principal{Kind: Person, ID: handle, Role: role, Authenticated: true}
}

// OfHuman returns the human role that a mail names as its sender. Any operator can claim that.
func OfHuman(handle string) Principal { return Principal{Kind: Human, ID: handle} }

// OfVisitor returns a visitor whose id the channel has verified. An id with a slash owns no mail.
func OfVisitor(sender string) Principal {
	return Principal{Kind: Visitor, ID: sender, Authenticated: true}
}

// LimitedTo returns p with rights on these seats only.
func (p Principal) LimitedTo(handles ...string) Principal {
	p.Seats = Only(handles...)
	return p
}

// Narrow reports whether p may see less than everything. A narrow principal is denied whatever is not listed for it.
func (p Principal) Narrow() bool { return !p.Has(Read) || p.Seats.limited }

// Has reports whether the role of p includes that one, on the seats that p has.
func (p Principal) Has(role Access) bool {
	if role == Send || role == Decide {
		return p.Authenticated && (p.Role == role || p.Role >= Operate)
	}
	return p.Authenticated && p.Role >= role
}

// namespace returns what begins the ids of p's own mail, or "" if it has none.
func (p Principal) namespace() string {
	switch {
	case p.ID == "":
		return ""
	case p.Kind == Visitor: // the ids of mail outlive an erasure, so they must not name a customer
		scheme, _, _ := strings.Cut(p.ID, ":")
		digest := sha256.Sum256([]byte(p.ID))
		return scheme + ":" + hex.EncodeToString(digest[:16])
	case p.Role == Send:
		return "token:" + p.ID
	}
	return ""
}

// MailID returns the id under which p sends the mail that it calls name. The ids of a visitor or a send token lie in a
// namespace of its own, so that it can neither read nor suppress another's mail.
func (p Principal) MailID(name string) string {
	if p.Kind == Visitor {
		return p.namespace() + "/" + name
	}
	return p.Qualify(name)
}

// Qualify puts an id, a sender or a conversation into the namespace of a send token, unless it is empty or lies there
// already. For other principals it returns name.
func (p Principal) Qualify(name string) string {
	if p.Role != Send || name == "" || p.owns(name) {
		return name
	}
	return p.namespace() + "/" + name
}

func (p Principal) owns(name string) bool {
	namespace, _, found := strings.Cut(name, "/")
	return p.Authenticated && found && namespace != "" && namespace == p.namespace()
}

// MaySend reports whether p may send the seat mail with that id.
func (p Principal) MaySend(handle, mailID string) bool {
	return p.Seats.Has(handle) && (p.Has(Operate) || p.owns(mailID))
}

// MayRead reports whether p may see what becomes of the seat's mail with that id.
func (p Principal) MayRead(handle, mailID string) bool {
	return p.Seats.Has(handle) && (p.Has(Read) || p.owns(mailID))
}

// Act is a class of decisions about a job.
type Act int

// The acts.
const (
	Answer Act = iota + 1 // answer its question
	Judge                 // approve or deny its call
	Manage                // cancel or retry it
)

// Job is what rights on a job depend on.
type Job struct {
	Seat     string
	Decider  string   // the human role that it is for, or "" for any operator
	Deputies []string // who may decide it too
}

func (j Job) names(id string) bool {
	return id != "" && (id == j.Decider || slices.Contains(j.Deputies, id))
}

// MaySee reports whether p may see a job.
func (p Principal) MaySee(j Job) bool {
	return p.Seats.Has(j.Seat) && (p.Has(Read) || p.Has(Decide) && j.names(p.ID))
}

// MayDecide reports whether p may decide a job.
func (p Principal) MayDecide(act Act, j Job) bool {
	theirs := j.Decider == "" || j.names(p.ID)
	switch {
	case !p.Seats.Has(j.Seat):
		return false
	case p.Has(Admin):
		return true
	case p.Has(Operate):
		return theirs || act == Manage
	case p.Has(Decide):
		return j.names(p.ID) && act != Manage
	}
	return p.Kind == Human && theirs && act == Answer // mail never approves, because its sender is only claimed
}

// Recipient returns the sender whom a reply address reaches. A visitor's is her own name, and one that leads to a
// channel or a colleague matches no sender.
func Recipient(address string) string {
	route, isEmail := strings.CutPrefix(address, "mailto:")
	if to, _, _ := strings.Cut(route, " "); isEmail && strings.Contains(to, "@") {
		return "email:" + to
	}
	return address
}

// Names of tokens that nobody has named.
const (
	LocalToken    = "local"  // the one that a node makes for the commands of its user
	UnnamedPrefix = "token-" // and the beginning of the token's digest
)

// Unnamed reports whether a token's name says nothing of who holds it.
func Unnamed(name string) bool { return name == LocalToken || strings.HasPrefix(name, UnnamedPrefix) }
