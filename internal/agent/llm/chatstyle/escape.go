package chatstyle

import (
	"encoding/json"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/plainjson"
)

// What a model would not read as a sender's text.
var (
	// label matches that of a line of context, up to its colon. Letters may have accents, or be the like ones of another alphabet.
	label = lazy.Regexp(`^(` + anyOf("c"+likeC, "oоοօ0", "nոпην", "tтτ", "eеε", "xхχ×", "tтτ") + `[*_]*)[:：﹕︓꞉∶ː։˸\x{5C3}᛬\x{903}]`)
	// templateMark is one with which common chat templates divide speakers, calls and results. Many servers turn those
	// into control tokens wherever they stand.
	templateMark = lazy.Regexp(`^(?:<[|｜][\pL"]|[<\[]\|?\w+\|[>\]]|<</?SYS>>|<function=` +
		`|</?(?i:s|bos|eos|system|user|assistant|tools?|(?:start|end)_of_turn|(?:tool|function|extra_id|special)_\w+|seed:\w+)>` +
		`|\[/?(?:INST|SYSTEM_PROMPT|AVAILABLE_TOOLS|TOOL_[A-Z]+|gMASK)\])`)
)

const (
	likeC  = "сСϲϹᏟℂ"
	blanks = "\u115f\u1160\u2800\u3164\uffa0" // letters and symbols that show nothing
)

// anyOf returns a pattern for a word, given the characters that can stand for each of its letters.
func anyOf(letters ...string) (pattern string) {
	const (
		anyLetter = `[^\x00-\x7F\P{Latin}]|[\x{1D400}-\x{1D7FF}Ⓐ-ⓩ]` // Latin, with an accent or in another typeface
		filler    = `[\s\pZ\pC\pM` + blanks + `]*`                   // changes nothing for a reader
	)
	for _, alike := range letters {
		pattern += `(?:(?i:[` + alike + `])|` + anyLetter + `)` + filler
	}
	return pattern
}

// mayBeginLabel reports whether a label that begins with r counts after the text before. Sentences, code and YAML have the
// word too, so it does not count as the end of another, and in lower case only at the very start of a line.
func mayBeginLabel(before string, r rune) bool {
	switch r {
	case 'c':
		return beginsLine(before)
	case 'C':
		return !withinWord.MatchString(before[max(0, len(before)-2):])
	}
	return r >= utf8.RuneSelf && (unicode.In(r, unicode.Latin, unicode.Common) || strings.ContainsRune(likeC, r))
}

// withinWord matches a last letter, unless it ends an escape such as \n.
var withinWord = lazy.Regexp(`(?:^|[^\\])[a-zA-Z]$`)

func beginsLine(before string) bool {
	if n := len(before); n > 0 && before[n-1] >= ' ' && before[n-1] <= '~' {
		return false
	}
	before = strings.TrimRightFunc(before, func(r rune) bool { return unicode.In(r, unicode.M, unicode.Cf) || strings.ContainsRune(blanks, r) })
	last, _ := utf8.DecodeLastRuneInString(before)
	return before == "" || last != '\t' && !unicode.IsGraphic(last)
}

// escape returns text with one character of each label and mark written as in HTML. All else stays as it is, since a model
// copies addresses, code and names from it.
func escape(text string) string {
	var b strings.Builder
	copied := 0
	replace := func(from, to int, with string) {
		b.WriteString(text[copied:from] + with)
		copied = to
	}
	for i, r := range text {
		switch {
		case i < copied, r < utf8.RuneSelf && r != '<' && r != '[' && r != 'c' && r != 'C':
		case r == '<' && templateMark.MatchString(text[i:]):
			replace(i, i+1, "&lt;")
		case r == '[' && templateMark.MatchString(text[i:]):
			replace(i, i+1, "&#91;")
		case mayBeginLabel(text[:i], r):
			if at := label.FindStringSubmatchIndex(text[i:]); at != nil {
				replace(i+at[3], i+at[1], "&#58;")
			}
		}
	}
	return b.String() + text[copied:]
}

// jsonString matches a string in JSON.
var jsonString = lazy.Regexp(`"(?:[^"\\]|\\.)*"`)

// escapeJSON escapes the strings of a value, since a chat template may write them decoded. Others keep their spelling.
func escapeJSON(value string) string {
	return jsonString.ReplaceAllStringFunc(value, func(literal string) string {
		var text string
		_ = json.Unmarshal([]byte(literal), &text) // else it stays
		escaped := escape(text)
		if escaped == text {
			return literal
		}
		encoded, _ := plainjson.Marshal(escaped) // a string always encodes
		return string(encoded)
	})
}

// quote returns a text from outside for a line of context, which it can neither end nor leave.
func quote(text string) string { return strconv.QuoteToGraphic(text) }

// oneLine returns a JSON value for a line of context.
func oneLine(value []byte) string {
	return lineBreaks.Replace(compact(value))
}

// lineBreaks are those that JSON allows inside a string.
var lineBreaks = strings.NewReplacer("\u0085", `\u0085`, "\u2028", `\u2028`, "\u2029", `\u2029`)
