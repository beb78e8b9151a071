package chatstyle

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
)

// cutNotice matches what stands for the middle of a text that was too long for a history or a context, with the halves of
// escapes on both sides. JSON has no such line, so no sender can write one.
var cutNotice = regexp.MustCompile(`(?:\\+(?:u[[:xdigit:]]{0,3})?)?\n(\[… [^\n"\\]* …\])\n[\\"]*`)

// mend makes JSON of a value whose middle was cut out. If the cut lies within one string, as it mostly does, only that
// string is shorter. Otherwise what follows the cut is dropped.
func mend(text string) (_ json.RawMessage, ok bool) {
	at := cutNotice.FindStringSubmatchIndex(text)
	if at == nil {
		return nil, false
	}
	head, notice := text[:at[0]], `\n`+text[at[2]:at[3]]
	lastComma, closersThere, closers := scan(head)
	for _, candidate := range []string{
		cutNotice.ReplaceAllString(text, `\n$1\n`),
		head + notice + `"` + closers,
		head[:lastComma] + closersThere,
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

func closing(open []byte) string {
	slices.Reverse(open)
	return strings.NewReplacer("{", "}", "[", "]").Replace(string(open))
}
