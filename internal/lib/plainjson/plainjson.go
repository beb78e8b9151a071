// Package plainjson encodes JSON without escapes for HTML, decodes it strictly, and compares its numbers exactly.
//
// People and models read what it writes, and the limits of a mail count its bytes. Package json would make six bytes
// of each <, > and &.
package plainjson

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
)

// NewEncoder returns an encoder that writes to w.
func NewEncoder(w io.Writer) *json.Encoder {
	enc := json.NewEncoder(w)
	enc.SetEscapeHTML(false)
	return enc
}

// Line returns v as one line, with its newline.
func Line(v any) ([]byte, error) {
	var b bytes.Buffer
	err := NewEncoder(&b).Encode(v)
	return b.Bytes(), err
}

// Marshal returns v as one line, without a newline.
func Marshal(v any) ([]byte, error) {
	line, err := Line(v)
	return bytes.TrimSuffix(line, []byte("\n")), err
}

// A pair of backslashes is matched first, so that its second one begins no escape.
var htmlEscapes = strings.NewReplacer(`\\`, `\\`, `\u003c`, "<", `\u003e`, ">", `\u0026`, "&")

var separatorEscapes = strings.NewReplacer(`\\`, `\\`, `\u2028`, "\u2028", `\u2029`, "\u2029")

// UnescapeSeparators returns JSON without the escapes for Unicode's line and paragraph separators. Package json writes
// those even within a RawMessage, which can so double in size.
func UnescapeSeparators(data []byte) []byte { return []byte(separatorEscapes.Replace(string(data))) }

// Unescape returns JSON without the escapes for HTML that package json writes.
func Unescape(text string) string { return htmlEscapes.Replace(text) }
