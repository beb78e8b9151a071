package strictyaml

import (
	"errors"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/units"
)

// This file has the readers of values that people spell in several ways.

// octal matches what some YAML readers take for a number of another base, such as 010.
var octal = lazy.Regexp(`^[-+]?0[\d_]`)

// Int reads a whole number such as 45, 2,000 or 32k.
func (n Place) Int() (int, bool) {
	if k := n.v.kind; k != kindInteger && k != kindOther && k != kindText {
		n.wrongType("a whole number", "write digits alone")
		return 0, false
	}
	if octal.MatchString(n.v.text) {
		n.Refuse(n.v.text+" is not a plain whole number", "write it in plain decimal, such as 45")
		return 0, false
	}
	i, err := units.Count(n.v.text)
	if bad, ok := errors.AsType[*units.ParseError](err); ok {
		n.Refuse(Quote(n.v.text)+" is not a whole number", bad.Fix)
		return 0, false
	}
	return i, true
}

// Bool reads true or false, yes or no, on or off.
func (n Place) Bool() (bool, bool) {
	value, ok := units.Bool(n.v.text)
	if !ok {
		n.wrongType("true or false", "write true or false")
		return false, false
	}
	return value, true
}

// Word reads text that should be one of the known words, which are in lower case. It takes them in either case. Other
// text is returned as it is written, for the caller to refuse.
func (n Place) Word(known ...string) (string, bool) {
	text, ok := n.Text()
	word := strings.ToLower(text)
	if !slices.Contains(known, word) {
		return text, ok
	}
	return word, true
}

// Values reads a list of at most limit single values. A list of one text needs no brackets, unless the text has a comma
// or a blank: such a text was more likely meant as several values.
func (n Place) Values(limit int) ([]Place, bool) {
	if n.v.kind != kindText {
		return n.List(limit)
	}
	if n.v.text == "" || strings.ContainsFunc(n.v.text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) }) {
		return n.List(limit)
	}
	return []Place{n}, true
}
