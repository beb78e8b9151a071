package chatstyle

import (
	"encoding/json"
	"slices"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// cutNotice matches what stands for the middle of a text that was too long for a history or a context, with the halves of
// escapes on both sides. JSON has no such line, so no sender can write one.
var cutNotice = lazy.Regexp(`(?:\\+(?:u[[:xdigit:]]{0,3})?)?\n(\[… [^\n"\\]* …\])\n[\\"]*`)

// mend makes JSON of a value whose middle was cut out. If the cut lies within one string, as it mostly does, only that
// string is shorter. Otherwise the rest of the outermost member with the cut is dropped. Whole members after it stay.
func mend(text string) (_ json.RawMessage, ok bool) {
	at := cutNotice.FindStringSubmatchIndex(text)
	if at == nil {
		return nil, false
	}
	head, notice, rest := text[:at[0]], text[at[2]:at[3]], lastMembers(text[at[1]:])
	lastComma, closersThere, closers := scan(head)
	for _, candidate := range []string{
		cutNotice.ReplaceAllString(text, `\n$1\n`),
		extend(head+`\n`+notice+`"`+closers, rest),
		extend(head[:lastComma]+gap(notice, closersThere), rest),
		extend(strings.TrimRight(head, "0123456789")+gap(notice, closers), rest), // half a number would pass for a whole
	} {
		if json.Valid([]byte(candidate)) {
			return json.RawMessage(candidate), true
		}
	}
	return nil, false
}

// scan reads the beginning of a JSON value. It returns the offset of the last comma between two members or elements, and
// the brackets that would close the value there and at the end.
func scan(head string) (lastComma int, closersThere, closers string) {
	var open, openThere []byte
	inString := false
	for i := 0; i < len(head); i++ {
		switch c := head[i]; {
		case c == '\\':
			i++
		case c == '"':
			inString = !inString
		case inString:
		case c == '{' || c == '[':
			open = append(open, c)
		case (c == '}' || c == ']') && len(open) > 0:
			open = open[:len(open)-1]
		case c == ',':
			lastComma, openThere = i, append(openThere[:0], open...)
		}
	}
	return lastComma, closing(openThere), closing(open)
}

// lastMembers reads the end of a JSON value backwards. It returns the members or elements of the value itself that are
// whole, from the comma before them to the closing bracket; "" if there is none.
func lastMembers(tail string) (rest string) {
	depth, inString := 0, false
	for i := len(tail) - 1; i >= 0 && tail[i] != '\n'; i-- { // a line break is of another cut
		switch c := tail[i]; {
		case c == '"':
			if backslashes := i - len(strings.TrimRight(tail[:i], `\`)); backslashes%2 == 0 {
				inString = !inString
			}
		case inString:
		case c == '}' || c == ']':
			depth++
		case c == '{' || c == '[':
			depth--
		case c == ',' && depth == 1:
			rest = tail[i:]
		}
	}
	return rest
}

// gap returns the notice as a last member or element, and then the closers. Without it, half a list would pass for a whole.
func gap(notice, closers string) string {
	if strings.HasPrefix(closers, "}") {
		return `,"…":"` + notice + `"` + closers
	}
	return `,"` + notice + `"` + closers
}

// extend returns an object or array with rest in place of its closing bracket.
func extend(value, rest string) string {
	if rest == "" {
		return value
	}
	return value[:len(value)-1] + rest
}

func closing(open []byte) string {
	slices.Reverse(open)
	return strings.NewReplacer("{", "}", "[", "]").Replace(string(open))
}
