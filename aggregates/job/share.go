package job

import (
	"strings"

	"github.com/seat-tenure/tenure/aggregates/allowance"
	"github.com/seat-tenure/tenure/events"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// Anybody can be a visitor of a web chat, so visitors must not fill a seat's open jobs.
const (
	// MaxOpenWeb is how many of a seat's open jobs may be for anonymous visitors, and how many for signed-in users.
	MaxOpenWeb = MaxOpen / 5
	// MaxOpenVisitor is how many may be for one of them.
	MaxOpenVisitor = 5
	// MaxAskedByButton is how many may be escalations that no turn asked for. They cost a stranger nothing, and must leave
	// room for the approvals of other visitors.
	MaxAskedByButton = MaxOpenWeb / 2
)

// visitorPattern is strict, because callers of the API may name senders of their own web:NAME.
var visitorPattern = lazy.Regexp(`^web:[^:]+:(visitor|user):`)

// Visitor returns the web chat's visitor for whom work is done, or "". The scope tells on a seat that was asked.
func Visitor(b events.Baggage) string {
	_, scope, _ := strings.Cut(b.Scope, ":")
	for _, who := range []string{b.ReplyTo, scope} {
		if visitorPattern.MatchString(who) {
			return who
		}
	}
	return ""
}

// Load counts a seat's open jobs, as some work sees them that asks for another.
type Load struct {
	visitor string
	party   allowance.Party

	all, ofWeb, ofVisitor, ofParty int
}

// LoadFor returns an empty load for the work with that baggage.
func LoadFor(b events.Baggage) Load {
	return Load{visitor: Visitor(b), party: allowance.Parse(b.Party)}
}

// Add counts a job with the baggage b.
func (l *Load) Add(b events.Baggage) {
	l.all++
	if allowance.Parse(b.Party).Who() == l.party.Who() {
		l.ofParty++
	}
	// Signed-in users and anonymous visitors count apart, so that neither can take the room of the other.
	if of := Visitor(b); of != "" && signedIn(of) == signedIn(l.visitor) {
		l.ofWeb++
		if of == l.visitor {
			l.ofVisitor++
		}
	}
}

func signedIn(visitor string) bool {
	m := visitorPattern.FindStringSubmatch(visitor)
	return m != nil && m[1] == "user"
}

// Full returns who has reached which fixed limit, if the work may not have another job; else "" and 0.
func (l Load) Full() (who string, limit int) {
	switch {
	case l.all >= MaxOpen:
		return "this seat", l.all
	case l.visitor != "" && l.ofVisitor >= MaxOpenVisitor:
		return "this visitor", MaxOpenVisitor
	case l.visitor != "" && l.ofWeb >= MaxOpenWeb:
		return "the web chat", MaxOpenWeb
	}
	return "", 0
}

// Request asks for another job within the allowance of the work's party.
func (l Load) Request() allowance.Request {
	return allowance.Request{Party: l.party, Resource: allowance.Jobs, Capacity: MaxOpen, Own: int64(l.ofParty), Pool: int64(l.all), More: 1}
}
