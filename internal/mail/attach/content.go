package attach

import (
	"bytes"
	"net/http"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Sniff returns the media type of an image or a PDF that models take, or "". It goes by the content, because senders
// mislabel files, and endpoints then refuse the request.
func Sniff(data []byte) string {
	switch t := http.DetectContentType(data); t {
	case "image/png", "image/jpeg", "image/gif", "image/webp", "application/pdf":
		return t
	}
	return ""
}

// Text decodes a file that holds text. Without a byte order mark, what is not UTF-8 is read as Windows-1252, in which
// spreadsheets are often exported.
func Text(data []byte) (text string, ok bool) {
	fallback := unicode.UTF8.NewDecoder()
	if !utf8.Valid(data) {
		fallback = charmap.Windows1252.NewDecoder()
	}
	decoded, _, err := transform.Bytes(unicode.BOMOverride(fallback), data)
	binary := func(r rune) bool { return r < ' ' && !strings.ContainsRune("\t\n\v\f\r\x1a\x1b", r) }
	if err != nil || bytes.ContainsFunc(decoded, binary) {
		return "", false
	}
	return string(decoded), true
}
