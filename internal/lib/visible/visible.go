// Package visible spells out the characters with which a stranger's text could hide something from its reader.
package visible

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf16"

	"golang.org/x/text/unicode/bidi"
)

// Hidden reports whether r shows nothing, or changes how its neighbours look. The console has the same rule.
func Hidden(r rune) bool {
	return r != ' ' && (!unicode.IsGraphic(r) || r == '\u2800' ||
		unicode.In(r, unicode.Z, unicode.Other_Default_Ignorable_Code_Point, unicode.Variation_Selector))
}

// Reorders reports whether r is written from right to left, so that it can swap the numbers next to it.
func Reorders(r rune) bool {
	p, _ := bidi.LookupRune(r)
	return p.Class() == bidi.R || p.Class() == bidi.AL || p.Class() == bidi.AN
}

// Escape spells characters as JSON does. So it does with a space after another: padding would push text to the start of
// a wrapped line, where it passes for a field.
func Escape(text string, hides func(rune) bool) string {
	var out strings.Builder
	last := rune(0)
	for _, r := range text {
		switch {
		case r == '\n':
			out.WriteString(`\n`)
		case hides(r) || r == ' ' && last == ' ':
			for _, unit := range utf16.AppendRune(nil, r) {
				fmt.Fprintf(&out, `\u%04x`, unit)
			}
		default:
			out.WriteRune(r)
		}
		last = r
	}
	return out.String()
}

// Misleads reports whether r is Hidden or Reorders. It is for text in which nothing can keep a direction to itself.
func Misleads(r rune) bool { return Hidden(r) || Reorders(r) }
