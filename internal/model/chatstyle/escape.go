package chatstyle

import (
	"regexp"
	"strconv"
	"strings"
)

// openers are the characters that begin a mark, or look like one that does.
const openers = "<[＜﹤‹〈〈⟨ᐸ˂❮"

// mark matches the beginning of what a model would not read as a sender's text: our tag, and the marks with which common
// chat templates divide speakers, calls and results. Many servers turn those into control tokens wherever they stand.
var mark = regexp.MustCompile(`^(?:` +
	`[^\[]` + filler + lookalike("context") +
	`|<[|｜][\pL"]|<\w+\|>|<</?SYS>>` +
	`|</?(?i:s|bos|eos|system|user|assistant|tools?|(?:start|end)_of_turn|(?:tool|function)_\w+)>|<function=` +
	`|\[/?(?:INST|SYSTEM_PROMPT|AVAILABLE_TOOLS|TOOL_[A-Z]+)\]` +
	`)`)

// filler matches what can stand inside a tag without making it another one to a reader.
const filler = `[\s\pZ\pC\pM/\\／\x{115F}\x{1160}\x{2800}\x{3164}\x{FFA0}]*`

// lookalike returns a pattern for an English word in which any letter may be of another alphabet.
func lookalike(word string) string {
	var letters []string
	for _, r := range word {
		letters = append(letters, `(?:(?i:`+string(r)+`)|[^\x00-\x7F])`)
	}
	return strings.Join(letters, filler)
}

// escape returns text with the first character of each mark written as in HTML. All else stays as it is, since a model
// copies addresses, code and names from it.
func escape(text string) string {
	if !strings.ContainsAny(text, openers) {
		return text
	}
	var b strings.Builder
	copied := 0
	for i, r := range text {
		if !strings.ContainsRune(openers, r) || !mark.MatchString(text[i:]) {
			continue
		}
		b.WriteString(text[copied:i])
		if copied = i + len(string(r)); r == '[' {
			b.WriteString("&#91;")
		} else {
			b.WriteString("&lt;")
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
