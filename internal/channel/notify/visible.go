package notify

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/seat-tenure/tenure/internal/lib/lazy"
	"github.com/seat-tenure/tenure/internal/lib/visible"
)

// oneLine returns prose as one line in which every character shows.
func oneLine(text string) string {
	return visible.Escape(strings.Join(strings.Fields(text), " "), visible.Hidden)
}

// lines is oneLine for each line, and leaves out empty ones.
func lines(text string) string {
	var all []string
	for line := range strings.Lines(text) {
		if line = oneLine(line); line != "" {
			all = append(all, line)
		}
	}
	return strings.Join(all, "\n")
}

// linkable matches a word that mail programs may let the reader click: one with a scheme, a host's name or its address.
var linkable = lazy.Regexp(`\S*(://|[.．｡]\pL[\pL\pM\d-]|\w。[A-Za-z]|\d\.\d+\.\d+\.\d)\S*`)

var brackets = strings.NewReplacer("://", "[:]//", ".", "[.]", "。", "[.]", "．", "[.]", "｡", "[.]")

// unlinked returns text in which addresses can be read, but not clicked.
func unlinked(text string) string { return linkable.ReplaceAllStringFunc(text, brackets.Replace) }

// plainMail matches a word that is one e-mail address, and so leads to no page.
var plainMail = lazy.Regexp(`^[(<"]?(email:)?[\w.+'-]+@[\w-]+(\.[\w-]+)+[)>"',.;:!?]*$`)

// unlinkedButMail is unlinked, except for e-mail addresses: an approver compares those with a call's arguments.
func unlinkedButMail(text string) string {
	return linkable.ReplaceAllStringFunc(text, func(word string) string {
		if plainMail.MatchString(word) {
			return word
		}
		return unlinked(word)
	})
}

// excerpt returns the start of text, and says so if there is more.
func excerpt(text string, limit int) string {
	runes := []rune(text)
	if len(runes) <= limit {
		return text
	}
	return fmt.Sprintf("%s… [%d more characters]", string(runes[:limit]), len(runes)-limit)
}

// argumentLines lays out JSON with one value on each line. Its meaning stays, and so does the spelling of numbers.
func argumentLines(args []byte, hides func(rune) bool) string {
	const maxIndent = 20
	var indented bytes.Buffer
	if bytes.Count(args, []byte("["))+bytes.Count(args, []byte("{")) > 2000 || json.Indent(&indented, args, "", "  ") != nil {
		return visible.Escape(string(args), hides) // indenting takes the square of the depth
	}
	all := strings.Split(indented.String(), "\n")
	for i, line := range all {
		value := strings.TrimLeft(line, " ")
		all[i] = line[:min(len(line)-len(value), maxIndent)] + visible.Escape(value, hides)
	}
	return strings.Join(all, "\n")
}

// An argumentRow is one argument, laid out so that every character shows.
type argumentRow struct{ Name, Value string }

// argumentRows returns the members of an object in order, repeated names too. Other values have none.
func argumentRows(args []byte) (rows []argumentRow) {
	d := json.NewDecoder(bytes.NewReader(args))
	if open, _ := d.Token(); open != json.Delim('{') {
		return nil
	}
	for d.More() {
		var value json.RawMessage
		name, err := d.Token()
		if err != nil || d.Decode(&value) != nil {
			return nil
		}
		row := argumentRow{plainString(fmt.Sprint(name)), argumentLines(value, visible.Hidden)}
		if text := ""; value[0] == '"' && json.Unmarshal(value, &text) == nil && !strings.ContainsRune(text, unicode.ReplacementChar) {
			row.Value = plainString(text)
		}
		rows = append(rows, row)
	}
	return rows
}

// ambiguous matches the strings that could pass for other values. The console has the same rule.
var ambiguous = lazy.Regexp(`(?i)^$|^[\s"[{]|\s$|^(true|false|null|-?[\d.]+(e[-+]?\d+)?)$`)

// plainString shows a string without quotes, unless it is ambiguous then.
func plainString(text string) string {
	shown := visible.Escape(strings.ReplaceAll(text, `\`, `\\`), visible.Hidden)
	if ambiguous.MatchString(text) {
		return `"` + strings.ReplaceAll(shown, `"`, `\"`) + `"`
	}
	return shown
}

// lookalikes names the first characters of text that are not ASCII, or returns "".
func lookalikes(text string) string {
	const most = 6
	var names []string
	for _, r := range text {
		if r <= unicode.MaxASCII {
			continue
		}
		if name := fmt.Sprintf("%#U", r); !slices.Contains(names, name) {
			if len(names) == most {
				return strings.Join(names, ", ") + " and more"
			}
			names = append(names, name)
		}
	}
	return strings.Join(names, ", ")
}
