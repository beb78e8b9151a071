package promptpatch

import (
	"fmt"
	"strings"
	"unicode"
)

// spellings returns the document with the prompt in its place, the most readable way first. What follows a block can
// become part of it, as an indented comment does, so the caller must check each.
func (p place) spellings(prompt string) []string {
	quoted := p.head + quote(prompt) + p.comment + p.tail
	wantsBlock := p.wasBlock || strings.Contains(prompt, "\n")
	if !wantsBlock || p.indent == "" || !fitsBlock(prompt) {
		return []string{quoted}
	}
	return []string{p.head + p.block(prompt) + p.tail, quoted}
}

// fitsBlock reports whether a literal block can hold the text without indicators for its indentation or its blank lines.
func fitsBlock(text string) bool {
	body := strings.TrimSuffix(text, "\n")
	return body == strings.TrimSpace(body) && !strings.ContainsFunc(body, func(r rune) bool { return r != '\n' && needsEscape(r) })
}

// block writes the text as a literal block, with the line breaks that the document has.
func (p place) block(text string) string {
	newline := "\n"
	if strings.Contains(p.head, "\r\n") {
		newline = "\r\n"
	}
	body, endsLine := strings.CutSuffix(text, "\n")
	header := "|-"
	if endsLine {
		header = "|"
	}
	lines := []string{header + p.comment}
	for line := range strings.SplitSeq(body, "\n") {
		if line != "" {
			line = p.indent + line
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, newline)
}

// quote writes the text on one line, in a form that is both JSON and YAML.
func quote(text string) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case r == '"', r == '\\':
			b.WriteString(`\` + string(r))
		case r == '\n':
			b.WriteString(`\n`)
		case r == '\t':
			b.WriteString(`\t`)
		case needsEscape(r):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return `"` + b.String() + `"`
}

// needsEscape reports whether YAML forbids the character, or some readers take it for a line break or drop it.
func needsEscape(r rune) bool {
	return unicode.IsControl(r) || strings.ContainsRune("\u2028\u2029\ufeff\ufffe\uffff", r)
}
