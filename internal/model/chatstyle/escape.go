package chatstyle

import (
	"regexp"
	"strconv"
	"strings"
)

// brackets are the one that opens our tag, and those that look like it.
const brackets = "[［﹇⟦〚〔【〖⁅❲⦋"

// The beginnings of what a model would not read as a sender's text.
var (
	// tagName follows a bracket in our tag. Letters may have accents, or be the like ones of another alphabet.
	tagName = regexp.MustCompile(`^` + anyOf("cсϲ", "oоοօ0", "nոпη", "tтτ", "eеε", "xхχ×", "tтτ"))
	// templateMark is one with which common chat templates divide speakers, calls and results. Many servers turn those
	// into control tokens wherever they stand.
	templateMark = regexp.MustCompile(`^(?:<[|｜][\pL"]|<\w+\|>|<</?SYS>>` +
		`|</?(?i:s|bos|eos|system|user|assistant|tools?|(?:start|end)_of_turn|(?:tool|function)_\w+)>|<function=` +
		`|\[/?(?:INST|SYSTEM_PROMPT|AVAILABLE_TOOLS|TOOL_[A-Z]+)\])`)
)

// anyOf returns a pattern for a word, given the characters that can stand for each of its letters.
func anyOf(letters ...string) (pattern string) {
	const (
		filler    = `[\s\pZ\pC\pM/\\／\x{115F}\x{1160}\x{2800}\x{3164}\x{FFA0}]*` // changes nothing for a reader
		anyLetter = `[^\x00-\x7F\P{Latin}]|[\x{1D400}-\x{1D7FF}]`                // Latin, with an accent or in another typeface
	)
	for _, alike := range letters {
		pattern += filler + `(?:(?i:[` + alike + `])|` + anyLetter + `)`
	}
	return pattern
}

// beginsMark reports whether text, whose first character is r, begins with our tag or a template's mark.
func beginsMark(r rune, text string) bool {
	if (r == '<' || r == '[') && templateMark.MatchString(text) {
		return true
	}
	return strings.ContainsRune(brackets, r) && tagName.MatchString(text[len(string(r)):])
}

// escape returns text with the first character of each mark written as in HTML. All else stays as it is, since a model
// copies addresses, code and names from it.
func escape(text string) string {
	var b strings.Builder
	copied := 0
	for i, r := range text {
		if !beginsMark(r, text[i:]) {
			continue
		}
		b.WriteString(text[copied:i])
		if copied = i + len(string(r)); r == '<' {
			b.WriteString("&lt;")
		} else {
			b.WriteString("&#91;")
		}
	}
	return b.String() + text[copied:]
}

// quote returns a text from outside for a line of context, which it can neither end nor leave.
func quote(text string) string { return strconv.QuoteToGraphic(text) }

// oneLine returns a JSON value for a line of context.
func oneLine(value []byte) string {
	return lineBreaks.Replace(compact(value))
}

// lineBreaks are those that JSON allows inside a string.
var lineBreaks = strings.NewReplacer("\u0085", `\u0085`, "\u2028", `\u2028`, "\u2029", `\u2029`)
