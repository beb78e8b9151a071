package secret

import (
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

const (
	// headLength is how many bytes of a secret decide whether text is held back. Were it all of them, somebody who makes
	// an agent repeat guesses could read a secret, letter by letter, from where the text stalls.
	headLength = 2
	// maxEscaped is how many bytes a byte may take as an escape.
	maxEscaped = len(`\u0000`)
)

// Redactor is Hide for a text that arrives in pieces. It holds back a word that begins as a secret does until the word
// ends, so that no part of a secret passes. The zero value hides nothing yet.
type Redactor struct {
	needles needles
	held    string
}

// Hide adds secrets.
func (r *Redactor) Hide(values ...string) {
	n := needlesOf(values)
	r.needles = needles{append(r.needles.simple, n.simple...), append(r.needles.escapable, n.escapable...)}
}

// Add takes a piece, and returns the text that can be shown now.
func (r *Redactor) Add(piece string) string {
	text := r.held + piece
	found := r.needles.find(text)
	slices.SortFunc(found, func(a, b span) int { return a.from - b.from })
	cut := r.undecided(text)
	for _, s := range slices.Backward(found) {
		if s.from < cut && cut < s.to {
			cut = s.from
		}
	}
	r.held = text[cut:]
	return replace(text[:cut], slices.DeleteFunc(found, func(s span) bool { return s.from >= cut }))
}

// Flush ends the text, and returns what was held back. The Redactor can then take another.
func (r *Redactor) Flush() string {
	text := r.held
	r.held = ""
	return without(text, r.needles.find(text))
}

// undecided returns where the part of the text begins that more text could make a secret.
func (r *Redactor) undecided(text string) int {
	cut, word := len(text), strings.LastIndexAny(text, " \t\r\n")+1
	for i, secret := range slices.Concat(r.needles.simple, r.needles.escapable) {
		escapable, from := i >= len(r.needles.simple), 0
		longest := (len(secret) + 63) &^ 63 // rounded, so that a stall does not tell the length
		if escapable || strings.ContainsAny(text[word:], "%&") {
			longest *= maxEscaped
		}
		if !strings.ContainsFunc(secret, unicode.IsSpace) {
			from = word
		}
		for at := max(from, len(text)-longest); at < cut; at++ {
			if begins(text[at:], secret, escapable) {
				cut = at
			}
		}
	}
	return cut
}

// begins reports whether a text begins as the secret does, as far as the text goes.
func begins(text, secret string, escapable bool) bool {
	for i := range min(headLength, len(text)) {
		if text[i] != secret[i] {
			return escapable && text[i] == '\\' || beginsWebEscape(text[i:])
		}
	}
	return true
}

// beginsWebEscape reports whether a text may begin with an escape of a URL or of HTML.
func beginsWebEscape(text string) bool {
	return (text[0] == '%' || text[0] == '&') && webEscape.MatchString(text)
}

var webEscape = lazy.Regexp(`^(%([[:xdigit:]]{2}|[[:xdigit:]]?$)|&(#|\w*(;|$)))`)
