package plainjson

import (
	"bytes"
	"encoding/json/jsontext"
	"iter"
)

// Parts yields the members of a valid JSON object, repeated ones too, or the items of a list with "" as their names. The values
// are slices of data, so a long text takes no further memory. Any other value has no parts.
func Parts(data []byte) iter.Seq2[string, []byte] {
	return func(yield func(string, []byte) bool) {
		d := jsontext.NewDecoder(bytes.NewBuffer(data), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
		named := d.PeekKind() == '{'
		_, _ = d.ReadToken() // if it fails, so does the next read
		for d.PeekKind() != '}' && d.PeekKind() != ']' {
			var name string
			if named {
				token, _ := d.ReadToken()
				name = token.String()
			}

			value, err := d.ReadValue()
			end := int(d.InputOffset())
			if err != nil || !yield(name, data[end-len(value):end:end]) {
				return
			}
		}
	}
}
