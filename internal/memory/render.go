package memory

import (
	"bytes"
	"encoding/json"
	"fmt"
	"sort"
	"strings"
	"unicode/utf8"

	"github.com/seat-tenure/tenure/internal/lib/shorten"
)

// Limits of rendering, in characters.
const (
	maxLabel = 80
	minValue = 120 // a value is not shortened below this to make room for others
)

// maxFields bounds the work on very large mail.
const maxFields = 4096

// field is one scalar of a JSON value.
type field struct {
	label, value string
	size         int // of value, in characters
}

// render returns JSON values as at most limit characters of text: a line "path: value" for each
// scalar, with numbers exactly as written. The longest values are shortened first, so that a long
// message does not push out the order number behind it.
func render(limit int, values ...json.RawMessage) string {
	var fields []field
	for _, data := range values {
		d := json.NewDecoder(bytes.NewReader(data))
		d.UseNumber()
		fields, _ = flatten(fields, d, "")
	}
	longest := minValue + sort.Search(limit, func(extra int) bool {
		total := -1
		for _, f := range fields {
			total += utf8.RuneCountInString(f.label) + min(f.size, minValue+extra+1) + 1
		}
		return total > limit
	})
	lines := make([]string, len(fields))
	for i, f := range fields {
		lines[i] = f.label + shorten.FitRunes(f.value, longest)
	}
	return shorten.FitRunes(strings.Join(lines, "\n"), limit)
}

// flatten appends the scalars of the next value in d, and reports whether to read on.
func flatten(fields []field, d *json.Decoder, path string) (_ []field, ok bool) {
	token, err := d.Token()
	if err != nil || len(fields) == maxFields {
		return fields, false
	}
	if runes := []rune(path); len(runes) > maxLabel {
		path = "…" + string(runes[len(runes)-maxLabel+1:])
	}
	open, nested := token.(json.Delim)
	if !nested {
		return appendScalar(fields, path, token), true
	}
	for i := 0; d.More(); i++ {
		child := fmt.Sprintf("%s[%d]", path, i)
		if open == '{' {
			key, err := d.Token()
			if err != nil {
				return fields, false
			}
			child = strings.TrimPrefix(fmt.Sprintf("%s.%s", path, key), ".")
		}
		if fields, ok = flatten(fields, d, child); !ok {
			return fields, false
		}
	}
	_, err = d.Token()
	return fields, err == nil
}

func appendScalar(fields []field, path string, value json.Token) []field {
	label := path + ": "
	if path == "" || path == "text" { // the body of a plain message
		if label = ""; value == nil || value == "" {
			return fields
		}
	}
	text := "null"
	if value != nil {
		text = fmt.Sprint(value)
	}
	return append(fields, field{label, text, utf8.RuneCountInString(text)})
}
