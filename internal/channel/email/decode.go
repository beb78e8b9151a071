package email

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"io"
	"mime/quotedprintable"
	"net/url"
	"strconv"
	"strings"

	"github.com/seat-tenure/tenure/internal/lib/charsets"
	"github.com/seat-tenure/tenure/internal/lib/lazy"
)

// decodeTransfer undoes a Content-Transfer-Encoding, as far as that is possible.
func decodeTransfer(body []byte, transfer string) []byte {
	switch strings.ToLower(strings.Trim(transfer, `"; `)) {
	case "base64":
		return decodeBase64(body)
	case "quoted-printable":
		// The decoder fails on a line that is longer than its buffer.
		data, err := io.ReadAll(quotedprintable.NewReader(bufio.NewReaderSize(bytes.NewReader(body), len(body)+4096)))
		if err == nil {
			return data
		}
	}
	return body
}

// decodeBase64 ignores characters outside the alphabet (RFC 2045), and takes padding anywhere or none.
func decodeBase64(body []byte) []byte {
	data, run := make([]byte, 0, len(body)*3/4), make([]byte, 0, 4096)
	flush := func() {
		data, _ = base64.RawStdEncoding.AppendDecode(data, run) // only a single last character is lost
		run = run[:0]
	}
	for _, c := range body {
		if c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c >= '0' && c <= '9' || c == '+' || c == '/' {
			run = append(run, c)
		}
		if c == '=' || len(run) == cap(run) {
			flush()
		}
	}
	flush()
	return data
}

var (
	parameterPattern = lazy.Regexp(`;\s*([\w*.-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^;]*))`)
	unquote          = strings.NewReplacer(`\"`, `"`, `\\`, `\`)
)

// parameters are those of a Content-Type or Content-Disposition.
type parameters map[string]string

// parseParameters reads such a field. Package mime drops all of one that has a repeated parameter or an unquoted
// space, and file names in other character sets than UTF-8.
func parseParameters(field string) (value string, params parameters) {
	value, _, _ = strings.Cut(field, ";")
	params = parameters{}
	for _, m := range parameterPattern.FindAllStringSubmatch(field, 100) {
		if name := strings.ToLower(m[1]); params[name] == "" {
			params[name] = unquote.Replace(m[2]) + strings.TrimSpace(m[3])
		}
	}
	value, _, _ = strings.Cut(strings.TrimSpace(withoutComments(value)), " ")
	return strings.ToLower(value), params
}

// text returns a parameter, which may be encoded and come in pieces (RFC 2231).
func (p parameters) text(name string) string {
	var data, charset string
	for i := range len(p) {
		key := name + "*" + strconv.Itoa(i)
		piece, encoded := p[key+"*"]
		if whole, ok := p[name+"*"]; ok && i == 0 {
			piece, encoded = whole, true
		}
		if !encoded {
			data += p[key]
			continue
		}
		if parts := strings.SplitN(piece, "'", 3); i == 0 && len(parts) == 3 {
			charset, piece = parts[0], parts[2]
		}
		if plain, err := url.PathUnescape(piece); err == nil {
			piece = plain
		}
		data += piece
	}
	if data == "" {
		data = p[name]
	}

	return decodeWords(charsets.DecodeLossy([]byte(data), charset))
}
