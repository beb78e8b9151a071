package rest

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/config/expr"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// portableName is Anthropic's pattern for the arguments of a tool. It does not apply to the fields within them.
var portableName = lazy.Regexp(`^[A-Za-z0-9_.-]{1,64}$`)

// Portable reports whether all model protocols accept an argument of that name.
func Portable(argument string) bool { return portableName.MatchString(argument) }

// Fold returns what all names have in common that rules and bindings take for spellings of one argument.
func Fold(argument string) string { return expr.Fold(argument) }

// SentAs returns the API's name for an argument. Only the request has that name: agents, rules, bindings and approvers all
// know the argument by the name in the schema.
func (o Operation) SentAs(argument string) string {
	if name, renamed := o.Names[argument]; renamed {
		return name
	}
	return argument
}

// checkAliases makes sure that no renamed argument can replace another, which a rule or a binding may have checked.
func (e *Endpoint) checkAliases() error {
	uses := map[[2]string]int{}
	for place, arguments := range e.placed {
		for _, argument := range arguments {
			uses[[2]string{place, expr.Fold(e.SentAs(argument))}]++
		}
	}

	for _, argument := range slices.Sorted(maps.Keys(e.Names)) {
		name := e.Names[argument]
		if !slices.Contains(e.schema.names, argument) {
			return wrong("names", "write the name in args as the key, and the API's name as its value", "has %q, which is no argument", argument)
		}
		if name == "" || strings.ContainsFunc(name, unicode.IsControl) {
			return wrong("names", "write the API's name for it on one line", "has no name for %q", argument)
		}

		for _, place := range e.placesOf(argument) {
			if uses[[2]string{place, expr.Fold(name)}] > 1 {
				return wrong("names", "remove one of the two, or give it another place", "sends %q as %q, and another argument has that name in the %s", argument, name, place)
			}
		}
	}

	return nil
}
