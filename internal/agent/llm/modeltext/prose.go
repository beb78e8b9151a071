package modeltext

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// span is a part of a text, in bytes.
type span struct{ from, to int }

func find(pattern *lazy.Pattern, text string) (found spans) {
	for _, at := range pattern.FindAllStringIndex(text, -1) {
		found = append(found, span{at[0], at[1]})
	}
	return found
}

// spans are in order, and do not overlap.
type spans []span

func (s spans) has(at int) bool {
	i, _ := slices.BinarySearchFunc(s, at+1, func(s span, to int) int { return s.to - to })
	return i < len(s) && s[i].from <= at
}

var (
	codePattern  = lazy.Regexp("(?s:```.*?```)|(?s:~~~.*?~~~)|`[^`\n]+`|(?m:^ {0,3}>.*)")
	quotePattern = lazy.Regexp("```+|`[^`\n]+`|(?m:^ {0,3}>.*)")
)

// codeIn returns what Markdown shows as code or as a quotation.
func codeIn(text string) spans { return find(codePattern, text) }

// after returns the code of a text whose beginning was reasoning, where a stray backtick may have opened some. It
// searches again only then, and no further than to a bound, so that many thoughts take no quadratic time.
func (s spans) after(text string, from int) spans {
	const maxSearched = 1 << 16
	if !s.has(from-1) || len(text) > maxSearched {
		return s
	}
	code := codeIn(text[from:])
	for i := range code {
		code[i].from, code[i].to = code[i].from+from, code[i].to+from
	}
	return code
}

const quotes = "`'\"‘’‚“”„«»「」"

// quoted reports whether a part of a text stands between quotation marks, parentheses or Markdown's asterisks.
func quoted(text string, part span) bool {
	before, _ := utf8.DecodeLastRuneInString(text[:part.from])
	after, _ := utf8.DecodeRuneInString(text[part.to:])
	return strings.ContainsRune(quotes+"(*", before) && strings.ContainsRune(quotes+")*", after)
}

// mentioned reports whether a mark is a word of a sentence, and so is spoken of.
func mentioned(text string, mark span) bool {
	if quoted(text, mark) {
		return true
	}
	before, _ := utf8.DecodeLastRuneInString(text[:mark.from])
	after, _ := utf8.DecodeRuneInString(text[mark.to:])
	return before == ' ' && midSentence(text, mark) && (mark.to == len(text) || strings.ContainsRune(".,;:!?)", after) || sentenceGoesOn(text, mark))
}

// midSentence reports whether a mark follows the beginning of a sentence, on its line.
func midSentence(text string, mark span) bool {
	words := strings.TrimRight(text[:mark.from], " ")
	last, _ := utf8.DecodeLastRuneInString(words)
	return unicode.IsLetter(last) || strings.ContainsRune(quotes+"(,", last)
}

// sentenceGoesOn reports whether a space and a word in lower case follow a mark.
func sentenceGoesOn(text string, mark span) bool {
	rest, spaced := strings.CutPrefix(text[mark.to:], " ")
	next, _ := utf8.DecodeRuneInString(rest)
	return spaced && unicode.IsLower(next)
}
