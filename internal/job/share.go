package job

import (
	"regexp"
	"strings"

	"github.com/seat-tenure/tenure/events"
)

// Anybody can be a visitor of a web chat, so visitors must not fill a seat's open jobs.
const (
	// MaxOpenWeb is how many of a seat's open jobs may be for visitors.
	MaxOpenWeb = MaxOpen / 5
	// MaxOpenVisitor is how many may be for one of them.
	MaxOpenVisitor = 5
)

// visitorPattern is strict, because callers of the API may name senders of their own web:NAME.
var visitorPattern = regexp.MustCompile(`^web:[^:]+:(visitor|user):`)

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

// Load counts a seat's open jobs.
type Load struct {
	All, Web int
	Visitor  int // of the visitor whose work asks for another
}

// Add counts a job with the baggage b, as seen by the work of visitor.
func (l *Load) Add(b events.Baggage, visitor string) {
	l.All++
	if of := Visitor(b); of != "" {
		l.Web++
		if of == visitor {
			l.Visitor++
		}
	}
}

// Full returns who has reached which limit, if work for visitor may not have another job; else "" and 0.
func (l Load) Full(visitor string) (who string, limit int) {
	switch {
	case l.All >= MaxOpen:
		return "this seat", l.All
	case visitor != "" && l.Visitor >= MaxOpenVisitor:
		return "this visitor", MaxOpenVisitor
	case visitor != "" && l.Web >= MaxOpenWeb:
		return "the web chat", MaxOpenWeb
	}
	return "", 0
}
