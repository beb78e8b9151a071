package graph

import (
	"fmt"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A token may have any character but a blank, so a line with the wrong punctuation still has a token: a longer one than
// was meant. We refuse only what a random token does not look like, and warn of the rest. No message has a part of a token.

const (
	tokenForm = "write NAME:TOKEN ROLE, with a colon after the name, a blank before the role, and no quotes"

	// encodedToken matches hex and both kinds of base64, in which random tokens are usually written.
	encodedToken = `[\w+/.-]+=*`
)

var (
	// quotedToken matches an encoded token in quotes, or a name and a token together in quotes.
	quotedToken = lazy.Regexp("^([\\w-]+[:=])?[\"'`“„‘<]([\\w-]+:)?" + encodedToken + "[\"'`”“’>][,;]?$")

	// These may also match a token that is meant as it is.
	nameInToken     = lazy.Regexp(`^[\w-]+[=,;|][\w+/.-]{16,}=*$`)
	punctuatedToken = lazy.Regexp(`^(".*"|'.*'|` + encodedToken + `[,;:])$`)
)

// doubtOf returns why a secret is probably not the one that was meant, or "".
func doubtOf(secret string, named bool) string {
	switch {
	case !named && nameInToken.MatchString(secret):
		return "the line has no colon, so what looks like a name counts as part of the token"
	case punctuatedToken.MatchString(secret):
		return "the punctuation around the token counts as part of it"
	}
	return ""
}

// tokenLine is where a token was read.
type tokenLine struct {
	number int
	doubt  string // see doubtOf
}

// Warnings returns the lines that are valid but probably mistakes, such as those that name a seat or a person whom the
// company lacks. The zero Company stands for none, and then names are not checked.
func (t *Tokens) Warnings(c company.Company) (warnings company.Problems) {
	for i, who := range t.callers {
		warn := func(message, fix string) {
			warnings = append(warnings, company.Problem{Line: t.lines[i].number, Message: message, Fix: fix})
		}
		if doubt := t.lines[i].doubt; doubt != "" {
			warn(doubt, tokenForm)
		}
		if c.Name == "" {
			continue
		}
		if person, _ := c.Role(who.name); who.role == RoleDecide && person.Kind != company.Human {
			warn(fmt.Sprintf("the company has no human role %s, so no job is for this token to decide", strictyaml.Quote(who.name)),
				nearestRole(c, who.name, company.Human, "give the token the handle of a role with kind: human as its name"))
		}
		for _, handle := range who.seats.List() {
			if seat, _ := c.Role(handle); seat.Kind != company.Agent {
				warn("the company has no seat "+strictyaml.Quote(handle), nearestRole(c, handle, company.Agent, "write the handles of agents' roles after seats="))
			}
		}
	}
	return warnings
}

// nearestRole returns a fix that names the role of that kind which was probably meant.
func nearestRole(c company.Company, handle string, kind company.Kind, otherwise string) string {
	for _, near := range c.Nearest(handle, 3) {
		if r, _ := c.Role(near); r.Kind == kind {
			return "write " + near
		}
	}
	return otherwise
}
