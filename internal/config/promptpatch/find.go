package promptpatch

import (
	"cmp"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/config/company"
	"github.com/seat-tenure/tenure/internal/config/strictyaml"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// A place is a document that is cut around a prompt. head + the new value + comment + tail is the patched document.
type place struct {
	head    string // all before the value, with its anchor
	comment string // the rest of the line on which a one-line value would stand
	tail    string // from the line break after the value on

	wasBlock bool   // the value began with | or >
	indent   string // of the lines of a block; "" if no block can stand here
}

const (
	blanks = " \t\r\n"
	gap    = `(?:\s|#.*)*` // white space and comments
)

var (
	// promptKey matches all that looks like the key, also in texts and comments. Its group is the word.
	promptKey = lazy.Regexp(`[\s{,"'](prompt)["']?\s*:`)
	// beforeValue matches from the key's word to its value.
	beforeValue = lazy.Regexp(`^prompt["']?\s*:` + gap + `(?:&\S+` + gap + `)?`)
	// delimited matches a value whose end its own syntax shows: one in quotes, or an alias.
	delimited   = lazy.Regexp(`^(?s:"(?:[^"\\]|\\.)*"|'(?:[^']|'')*'|\*[^\s,}]+)`)
	blockHeader = lazy.Regexp(`^[|>][-+1-9]*`)
	// inBraces matches what follows a value in a map within {}.
	inBraces = lazy.Regexp(`^` + gap + `[,}]`)
)

// findPrompt cuts the document around the prompt of the role at that index. old is that prompt as it is parsed.
func findPrompt(doc string, index int, old string) (_ place, found bool) {
	key, found := findKey(doc, index)
	if !found {
		return place{}, false
	}
	lead := beforeValue.FindString(doc[key:])
	start := key + len(lead)
	p, value := place{head: doc[:start]}, doc[start:]

	if header := blockHeader.FindString(value); header != "" {
		comment, body := cutLine(value[len(header):])
		rest, found := skipText(body, old)
		_, p.tail = cutLine(rest)
		p.comment, p.wasBlock = comment, true
		p.indent = indentAt(body, len(body)-len(strings.TrimLeft(body, blanks)))
		return p, found
	}

	written := delimited.FindString(value)
	rest := value[len(written):]
	if written == "" {
		rest, found = skipText(value, old)
	}
	p.comment, p.tail = cutLine(rest)
	if !inBraces.MatchString(rest) && !strings.Contains(lead, "\n") {
		p.indent = indentAt(doc, key) + "  "
	}
	return p, found
}

// findKey returns the offset of the key from which the role at that index has its prompt.
//
// The parser's columns are not exact enough to cut by. So each word that may be the key gets its offset appended, and
// the parser says which of them the role has. A map's own keys come before those that it merges.
func findKey(doc string, index int) (offset int, found bool) {
	var marked []byte
	copied := 0
	for _, match := range promptKey.FindAllStringSubmatchIndex(doc, -1) {
		start, end := match[2], match[3]
		marked = strconv.AppendInt(append(marked, doc[copied:end]...), int64(start), 10)
		copied = end
	}
	marked = append(marked, doc[copied:]...)

	root, _, ok := strictyaml.ParseApplied("", marked, 2*company.MaxDocument)
	if !ok {
		return 0, false
	}
	model, ok := descend(root, "roles", strconv.Itoa(index), "runner", "model")
	if !ok {
		return 0, false
	}
	for key := range model.Children() {
		if digits, isPrompt := strings.CutPrefix(key, "prompt"); isPrompt {
			offset, err := strconv.Atoi(digits)
			return offset, err == nil
		}
	}
	return 0, false
}

// descend follows a path of keys, and of indexes in lists.
func descend(n strictyaml.Place, path ...string) (_ strictyaml.Place, found bool) {
	if len(path) == 0 {
		return n, true
	}
	index := 0
	for key, child := range n.Children() {
		if cmp.Or(key, strconv.Itoa(index)) == path[0] {
			return descend(child, path[1:]...)
		}
		index++
	}
	return n, false
}

// skipText returns what follows text in source. Without quotes, YAML changes nothing of a text but its white space.
func skipText(source, text string) (rest string, found bool) {
	for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return strings.ContainsRune(blanks, r) }) {
		if source, found = strings.CutPrefix(strings.TrimLeft(source, blanks), word); !found {
			return "", false
		}
	}
	return source, true
}

// cutLine cuts s before its first line break.
func cutLine(s string) (line, rest string) {
	if i := strings.IndexAny(s, "\r\n"); i >= 0 {
		return s[:i], s[i:]
	}
	return s, ""
}

// indentAt returns the spaces that begin the line with that offset.
func indentAt(s string, offset int) string {
	line := s[strings.LastIndexByte(s[:offset], '\n')+1:]
	return line[:len(line)-len(strings.TrimLeft(line, " "))]
}
